package manual

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rules"
	"github.com/supvisors/supvisors/test/system/story"
)

// TestClone follows the README from a fresh clone to the demo.
func TestClone(t *testing.T) {
	for _, tool := range []string{"git", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %[1]s: sudo apt-get install %[1]s", tool)
		}
	}
	s := story.OpenClone(t)
	s.Play(t, "Try it")
	s.End(t)
}

// TestGettingStarted plays the examples of docs/programs/configuration.md, which need one daemon.
func TestGettingStarted(t *testing.T) {
	t.Parallel()
	playOneProgram(t, t.TempDir())
}

// TestReplaceSupervisor plays docs/migrate/supervisor.md, which switches from the real Supervisor and back.
func TestReplaceSupervisor(t *testing.T) {
	t.Parallel()
	playReplaceSupervisor(t, t.TempDir())
}

// TestTutorialsAfterLogin plays docs/programs/configuration.md and docs/migrate/supervisor.md with one home folder, for
// a reader who has logged in to a server as in docs/start/first-app.md. No command may reach that server.
func TestTutorialsAfterLogin(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	server := story.OpenPage(t, "../../../docs/programs/configuration.md")
	defer server.KillAll()
	server.UseHome(home)
	write(t, server.Path("server.conf"), "[supervisord]\n[inet_http_server]\nport=127.0.0.1:"+server.Port("9001")+
		"\nusername=ops\npassword=secret\n[program:site]\ncommand=sleep 1000\nstartsecs=0\n")
	const logIn = "supvisors -c server.conf && " +
		"supervisorctl -c server.conf token create admin --role admin --login | supervisorctl login -"
	if out, err := server.Run(logIn); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var before string
	server.Await(t, "the site runs", func() bool {
		var err error
		before, err = server.Run("supervisorctl pid site")
		return err == nil
	})
	t.Run("one program", func(t *testing.T) { playOneProgram(t, home) })
	t.Run("replace Supervisor", func(t *testing.T) { playReplaceSupervisor(t, home) })
	if after, err := server.Run("supervisorctl pid site"); err != nil || after != before {
		t.Errorf("the server's site had the pid %q, and now: %q, %v", before, after, err)
	}
}

func playOneProgram(t *testing.T, home string) {
	s := story.OpenPage(t, "../../../docs/programs/configuration.md")
	s.UseHome(home)
	s.Play(t, "Start a program")
	s.Play(t, "A group of programs")
	s.End(t)
}

func playReplaceSupervisor(t *testing.T, home string) {
	// Our package installs a binary under the same name, whereas Supervisor's command is a script.
	program, err := os.ReadFile("/usr/bin/supervisord")
	if err != nil || !bytes.HasPrefix(program, []byte("#!")) {
		t.Skip("needs Supervisor: sudo apt-get install supervisor")
	}
	s := story.OpenPage(t, "../../../docs/migrate/supervisor.md")
	s.UseHome(home)
	for _, title := range []string{"Start with Supervisor", "Switch", "Use a new option", "Roll back"} {
		s.Play(t, title)
	}
	s.End(t)
}

// TestBlocks reads every configuration and every rules file that the documentation shows.
func TestBlocks(t *testing.T) {
	found := 0
	for page, content := range manual(t) {
		if strings.HasPrefix(page, "../../../examples/") {
			continue // The blocks of an example are excerpts of files that its own test runs.
		}
		for _, text := range blocks(content, "ini") {
			found++
			if strings.Contains(text, "[app:") {
				checkAppFile(t, page, text)
				continue
			}
			var flags config.Flags
			if strings.Contains(text, "[program:") && strings.Contains(text, "prepare_once") {
				set := setSite{Name: "shop", Dir: t.TempDir(), IsNew: true}
				write(t, filepath.Join(set.Dir, "shop.conf"), text)
				flags.Site, text = set, "[supervisord]\nfleet=true\n"
			}
			if !strings.Contains(text, "[supervisord]") {
				text = "[supervisord]\n" + text
			}
			dir := t.TempDir()
			// The example in docs/cluster/access.md names a secret_file, which must exist when the configuration is loaded.
			secret := filepath.Join(dir, "proxy.secret")
			write(t, secret, "secret\n")
			file := filepath.Join(dir, "supervisord.conf")
			write(t, file, strings.ReplaceAll(text, "/etc/supervisor/proxy.secret", secret))
			cfg, err := config.Load(file, flags, nil)
			if err != nil {
				t.Errorf("%s: %v in\n%s", page, err, text)
				continue
			}
			for _, w := range cfg.Warnings {
				if strings.Contains(w.String(), "unknown option") {
					t.Errorf("%s: %s in\n%s", page, w, text)
				}
			}
		}
		for _, text := range blocks(content, "xml") {
			found++
			if _, problems := rules.Parse(page, []byte(text)); len(problems) > 0 {
				t.Errorf("%s: %v in\n%s", page, problems, text)
			}
		}
	}
	if found < 10 {
		t.Errorf("only %d blocks were found", found)
	}
}

// setSite is the config.Site of a node that has one set.
type setSite config.Set

func (setSite) Nick(*config.Config) string             { return "host1" }
func (s setSite) Sets(*config.Config) []config.Set     { return []config.Set{config.Set(s)} }
func (setSite) Apps(*config.Config) []config.AppSource { return nil }

// checkAppFile fails the test if an app file of a page has an error or an unknown option.
func checkAppFile(t *testing.T, page, text string) {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, config.AppFile), text)
	variants, err := config.LoadFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range variants {
		for _, problem := range v.Problems {
			t.Errorf("%s: %s in\n%s", page, problem, text)
		}
		for _, w := range v.Warnings {
			if strings.Contains(w.String(), "unknown option") {
				t.Errorf("%s: %s in\n%s", page, w, text)
			}
		}
	}
}

// blocks returns the code blocks of a page that are in the given language.
func blocks(page, language string) (found []string) {
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```").FindAllStringSubmatch(page, -1) {
		found = append(found, m[1])
	}
	return found
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// TestLinks follows every link of the documentation to its page and heading.
func TestLinks(t *testing.T) {
	anchorsOf := map[string][]string{} // The API reference has hundreds of links to its own headings.
	for page, text := range manual(t) {
		for _, m := range regexp.MustCompile(`(?:\]\(|src=")([^)\s"]+)[)"]`).FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			path, heading, _ := strings.Cut(m[1], "#")
			target := page
			if path != "" {
				target = filepath.Join(filepath.Dir(page), path)
			}
			text, err := os.ReadFile(target)
			if info, statErr := os.Stat(target); statErr == nil && info.IsDir() {
				continue
			}
			if heading != "" && anchorsOf[target] == nil {
				anchorsOf[target] = anchors(string(text))
			}
			if err != nil || heading != "" && !slices.Contains(anchorsOf[target], heading) {
				t.Errorf("%s: %s leads nowhere", page, m[1])
			}
		}
	}
}

// anchors returns the link anchors that GitHub generates for the headings of a page.
func anchors(page string) (all []string) {
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		kept := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, strings.ReplaceAll(kept, " ", "-"))
	}
	return all
}
