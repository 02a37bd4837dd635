// Package story plays the README of an example in a test: the commands are run as a reader would copy them, against the real
// binaries, and what they print must be what the README shows.
//
// A README is a list of sections (## Title) with blocks of commands (```sh), each of which may be followed by a block with what they
// print (```text). Commands that only look, not act, are marked ```sh look: they are run again until they print what is shown, for the
// reader looks when things have settled. The section "Build" or "Install" is done by Open; the test plays all others in their order and
// checks between them what the README does not show. A page of the documentation is played in the same way.
package story

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/tagtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// patience is how long anything may take on a busy machine.
const patience = 60 * time.Second

// Story is a README that is being played, in a directory of its own and on free ports.
type Story struct {
	t        *testing.T
	root     string // what the reader would have as the root of the repository
	home     string // of the example, below root
	tag      string // an environment variable that marks all processes of this story
	ports    map[string]string
	sections []section
	shell    string // the variables that commands have set for those after them
	reader   *syscall.Credential
}

// assignments finds the lines that only set variables of the reader's shell, make a function or enter a folder.
var assignments = regexp.MustCompile(`(?m)^(?:[A-Z]\w*=(?:"[^"]*"|\$\([^)]*\)|[^\s"])+ ?)+$|^\w+\(\) \{.*$|^cd \S+$`)

// portPattern finds the ports of the scenarios and pages in their texts.
var portPattern = regexp.MustCompile(`\b(61[1-9]\d\d|8510|9001|48484)\b`)

// Open lays out the example in the working directory below a root of its own and builds the binaries that it needs. A process
// that outlives the test fails it and is killed. The logs of a failed story are shown.
func Open(t *testing.T) *Story {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	texts, err := readTexts()
	if err != nil {
		t.Fatal(err)
	}
	return open(t, filepath.Join("examples", filepath.Base(dir)), texts, "README.md", "examples/plant")
}

// OpenPage does the same for a page of the documentation, which needs nothing but the binaries. Its reader is in an empty directory.
func OpenPage(t *testing.T, path string) *Story {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return open(t, ".", map[string]string{filepath.Base(path): string(text)}, filepath.Base(path))
}

// endDemo has "make demo" end when it has told what to try. Make passes the signal on.
const endDemo = `make() {
	command make "$@" > demo.out & demo=$!
	until grep 'Ctrl-C ends' demo.out; do kill -0 $demo || { cat demo.out; return 1; }; sleep 0.1; done
	kill $demo; wait $demo || true
}
`

// OpenClone plays the README of this repository as a new user does: no section is left out, and what its commands clone from GitHub is the working copy
// that the test runs in.
func OpenClone(t *testing.T) *Story {
	t.Helper()
	text, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	s := prepare(t, ".", map[string]string{"README.md": string(text)}, "README.md")
	upstream := filepath.Join(t.TempDir(), "upstream")
	publish := exec.Command("/bin/sh", "-ec", `git init -q "$0"; export GIT_DIR="$0/.git" GIT_WORK_TREE="$PWD"
git -c core.compression=0 add -A; git -c user.name=test -c user.email=test@localhost commit -q -m test`, upstream)
	publish.Dir = ".."
	if out, err := publish.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	s.shell = "export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=url." + upstream +
		".insteadOf GIT_CONFIG_VALUE_0=https://github.com/supvisors/supvisors\nunset MAKEFLAGS\n" + endDemo
	return s
}

func open(t *testing.T, home string, texts map[string]string, readme string, programs ...string) *Story {
	t.Helper()
	s := prepare(t, home, texts, readme)
	s.sections = slices.DeleteFunc(s.sections, func(s section) bool {
		return s.title == "Build" || s.title == "Install"
	})
	buildtest.Programs(t, filepath.Join(s.root, "bin"), append(programs, "supvisors", "supervisorctl")...)
	return s
}

func prepare(t *testing.T, home string, texts map[string]string, readme string) *Story {
	t.Helper()
	s := &Story{t: t, root: t.TempDir(), home: home, tag: tagtest.New(t), ports: map[string]string{}}
	if err := s.lay(texts); err != nil {
		t.Fatal(err)
	}
	var err error
	s.sections, err = parse(s.Read(readme))
	if err != nil {
		t.Fatalf("%s: %v", readme, err)
	}
	t.Cleanup(s.showLogs)
	// The shutdown command returns before the daemon has ended. Package tagtest reports what is left after this wait.
	t.Cleanup(func() { wait.Poll(patience, func() bool { return t.Failed() || t.Skipped() || s.Quiet() }) })
	return s
}

// NotRoot runs the story as a user other than root, for programs that refuse to run as root.
func (s *Story) NotRoot(t *testing.T) {
	t.Helper()
	if os.Getuid() != 0 {
		return
	}
	const nobody = 65534
	s.reader = &syscall.Credential{Uid: nobody, Gid: nobody}
	err := filepath.WalkDir(s.root, func(path string, _ os.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, nobody, nobody))
	})
	if err = errors.Join(err, os.Chmod(filepath.Dir(s.root), 0o755)); err != nil {
		t.Fatal(err)
	}
}

// readTexts reads what belongs to the example in the working directory.
func readTexts() (map[string]string, error) {
	texts := map[string]string{}
	err := filepath.WalkDir(".", func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) == ".go" || strings.HasPrefix(path, "run/") { // the latter was left behind by a reader
			return err
		}
		data, err := os.ReadFile(path)
		texts[path] = string(data)
		return err
	})
	return texts, err
}

// lay writes the files, with free ports in place of their own ones.
func (s *Story) lay(texts map[string]string) error {
	used := map[string]bool{}
	for _, text := range texts {
		for _, port := range portPattern.FindAllString(text, -1) {
			used[port] = true
		}
	}
	// what is sorted in the README is sorted here
	free := porttest.Free(s.t, len(used))
	for i, port := range slices.Sorted(maps.Keys(used)) {
		s.ports[port] = free[i]
	}
	err := os.MkdirAll(s.Path("run"), 0o755)
	for path, text := range texts {
		text = portPattern.ReplaceAllStringFunc(text, s.Port)
		mode := os.FileMode(0o644)
		if strings.HasPrefix(text, "#!") {
			mode = 0o755
		}
		err = errors.Join(err, os.MkdirAll(filepath.Dir(s.Path(path)), 0o755),
			os.WriteFile(s.Path(path), []byte(text), mode))
	}
	return err
}

// Path is where a file of the example is.
func (s *Story) Path(path string) string { return filepath.Join(s.root, s.home, path) }

// Read returns the text of a file of the example, "" while there is none.
func (s *Story) Read(path string) string {
	data, _ := os.ReadFile(s.Path(path))
	return string(data)
}

// Port is what stands for a port of the README.
func (s *Story) Port(port string) string { return s.ports[port] }

// Play plays the next section, which has this title. Nothing goes on after a step that failed.
func (s *Story) Play(t *testing.T, title string) {
	t.Helper()
	if len(s.sections) == 0 || s.sections[0].title != title {
		t.Fatalf("%q is not the next section of the README", title)
	}
	steps := s.sections[0].steps
	s.sections = s.sections[1:]
	for _, step := range steps {
		if !t.Run(title, func(t *testing.T) { s.play(t, step) }) {
			t.FailNow()
		}
	}
}

// End checks that the README was told to its end, and that its last section left no process behind.
func (s *Story) End(t *testing.T) {
	t.Helper()
	for _, left := range s.sections {
		t.Errorf("the section %q of the README is not played", left.title)
	}
	s.Await(t, "all processes have ended", s.Quiet)
}

// Quiet reports whether no process of the story is left.
func (s *Story) Quiet() bool { return len(tagtest.Find(s.tag)) == 0 }

// play runs the commands of one step.
func (s *Story) play(t *testing.T, step step) {
	if strings.Contains(step.commands, "python3") && !Python() {
		t.Skip("needs python3: sudo apt-get install python3")
	}
	commands := step.commands
	if step.shown == "" {
		commands = "set -e\n" + commands // there is no telling from the output that one of them failed
	}
	var got string
	try := func() bool {
		out, err := s.Run(commands)
		got = fmt.Sprintf("%s[%v]", out, err)
		if step.shown == "" {
			return err == nil
		}
		return alike(step.shown, out)
	}
	var timeout time.Duration // A command that acts runs only once.
	if step.look {
		timeout = patience
	}
	if !wait.Poll(timeout, try) {
		t.Fatalf("%s\nprints\n%s\nwanted\n%s", step.commands, got, step.shown)
	}
	for _, line := range assignments.FindAllString(step.commands, -1) {
		s.shell += line + "\n"
	}
	s.check(t, step.commands)
}

// starting finds the commands that start a node.
var starting = regexp.MustCompile(`(?m)^((?:\w+=\S+ )*(?:bin/)?supvisors)( -c .*)?$`)

// check checks the configurations of the nodes that commands start. All nodes share the rules, so there may be notes about some that
// match nothing on one; a developer's node is alone, and warned of them.
func (s *Story) check(t *testing.T, commands string) {
	t.Helper()
	for _, node := range starting.FindAllStringSubmatch(commands, -1) {
		out, _ := s.Run(node[1] + " check" + cmp.Or(node[2], " -c supervisord.conf")) // the exit status tells less than the output
		for line := range strings.Lines(out) {
			if !strings.HasPrefix(line, "note: ") &&
				!(strings.HasPrefix(line, "warning: ") && strings.HasSuffix(line, " here\n")) {
				t.Errorf("%s check%s: %s", node[1], node[2], line)
			}
		}
	}
}

// Python reports whether the steps with Python are played.
func Python() bool {
	_, err := os.Stat("/usr/bin/python3")
	return err == nil
}

// Run runs commands as a reader would and returns what they print.
func (s *Story) Run(commands string) (string, error) {
	// a file takes the output, not a pipe: a daemon that keeps it open would hold us
	out, err := os.CreateTemp(s.root, "out")
	if err != nil {
		return "", err
	}
	defer os.Remove(out.Name())
	defer out.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 5*patience) // the first build takes minutes
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", s.shell+commands)
	cmd.Dir = s.root
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.reader}
	cmd.Env = append(os.Environ(), s.tag, "PATH="+filepath.Join(s.root, "bin")+":/usr/bin:"+os.Getenv("PATH"))
	failure := cmd.Run()
	text, err := os.ReadFile(out.Name())
	if err != nil {
		return "", err
	}
	return string(text), failure
}

// KillAll kills all processes of the story. It is for a page that leaves its daemons running.
func (s *Story) KillAll() { tagtest.Kill(s.t, s.tag, patience) }

// showLogs prints the logs of a story that has failed.
func (s *Story) showLogs() {
	if !s.t.Failed() {
		return
	}
	logs, _ := filepath.Glob(s.Path("run/*.log"))
	for _, log := range logs {
		if text, _ := os.ReadFile(log); len(text) > 0 {
			s.t.Logf("%s:\n%s", filepath.Base(log), text)
		}
	}
}
