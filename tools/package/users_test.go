//go:build linux

package main

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// TestFirstSteps plays the first example of the manual as an unprivileged user, once with the binaries from the
// archive and once with those from "go install". TestInstall does the same for the Debian package.
func TestFirstSteps(t *testing.T) {
	clone := filepath.Dir(filepath.Dir(mustMake(t)[0]))
	dir := userDir(t)
	player := buildPlayer(t, dir)
	if err := os.CopyFS(filepath.Join(dir, "dist"), os.DirFS(mustMake(t)[0])); err != nil {
		t.Fatal(err)
	}
	unpack := exec.Command("/bin/sh", "-ec", strings.ReplaceAll(sectionCommands(t, readPage(t), "Archives"), "amd64",
		runtime.GOARCH)+"pwd")
	unpack.Dir = filepath.Join(dir, "dist")
	printed, err := runCommand(unpack)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Fields(string(printed))
	archive := lines[len(lines)-1]
	for name, bin := range map[string]string{
		"archive":    filepath.Join(archive, "bin"),
		"go install": goInstall(t, clone, dir),
	} {
		t.Run(name, func(t *testing.T) {
			playOneProgram(t, player, archive, bin) // The archive contains the manual.
		})
	}
}

// buildPlayer builds the test binary that runs the commands of the manual into dir, and returns its path.
func buildPlayer(t *testing.T, dir string) string {
	t.Helper()
	clone := filepath.Dir(filepath.Dir(mustMake(t)[0]))
	player := filepath.Join(dir, "player")
	if _, err := goTool(clone, nil, "test", "-trimpath", "-c", "-o", player, "./test/system/manual"); err != nil {
		t.Fatal(err)
	}
	return player
}

// playOneProgram plays docs/programs/configuration.md below root as an unprivileged user, with the programs in bin.
func playOneProgram(t *testing.T, player, root, bin string) {
	t.Helper()
	home := userDir(t)
	play := exec.Command(player, "-test.v", "-test.run=^TestGettingStarted$")
	play.Dir = filepath.Join(root, "test", "system", "manual") // The player finds the page from its own folder.
	if err := os.MkdirAll(play.Dir, 0o755); err != nil {
		t.Fatal(err)
	}
	play.Env = append(os.Environ(), "PROGRAMS="+bin, "HOME="+home, "TMPDIR="+filepath.Join(home, "tmp"))
	if os.Getuid() == 0 {
		play.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: userID, Gid: userID}}
	}
	printed, err := runCommand(play)
	if err != nil || !strings.Contains(string(printed), "\n--- PASS") {
		t.Errorf("%v\n%s", err, printed)
	}
}

// userID is the ID of an unprivileged user. It need not be in /etc/passwd.
const userID = 61234

// userDir creates a folder that the unprivileged user can access. Only the owner may enter a t.TempDir.
func userDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "supvisors-user-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "tmp"), 0o755); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() == 0 {
		if err := os.Chown(filepath.Join(dir, "tmp"), userID, userID); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// goInstall runs the "go install" command from the installation page in the clone, without network access.
func goInstall(t *testing.T, clone, dir string) string {
	t.Helper()
	bin := filepath.Join(dir, "gobin")
	install := exec.Command("/bin/sh", "-ec", sectionCommands(t, readPage(t), "go install"))
	install.Dir = clone
	install.Env = append(os.Environ(), "GOBIN="+bin, "GOPROXY=off",
		"GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=auto -trimpath")
	if _, err := runCommand(install); err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{"supvisors", "supervisorctl"} {
		binary, err := elf.Open(filepath.Join(bin, program))
		if err != nil {
			t.Fatal(err)
		}
		defer binary.Close()
		if binary.Section(".interp") != nil {
			t.Errorf("%s is not static", program)
		}
	}
	head, err := runCommand(exec.Command("git", "-C", clone, "rev-parse", "--short=12", "HEAD"))
	if err != nil {
		t.Fatal(err)
	}
	if version, err := runCommand(exec.Command(filepath.Join(bin, "supvisors"), "version")); err != nil ||
		!strings.Contains(string(version), strings.TrimSpace(string(head))) {
		t.Errorf("version: %s %v, want commit %s", version, err, head)
	}
	return bin
}

// readPage returns the installation page.
func readPage(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/start/install.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// sectionCommands returns the shell commands in one section of a page.
func sectionCommands(t *testing.T, page, title string) string {
	t.Helper()
	_, section, _ := strings.Cut(page, "# "+title+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section, _, _ = strings.Cut(section, "\n### ")
	var all string
	for _, m := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```").FindAllStringSubmatch(section, -1) {
		all += m[1]
	}
	if all == "" {
		t.Fatalf("the page has no commands below %q", title)
	}
	return all
}
