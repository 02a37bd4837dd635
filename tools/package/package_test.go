package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// buildTwice builds the release from two clones of the last commit, which differ in their paths and file
// permissions. It returns the two output folders.
var buildTwice = sync.OnceValues(func() ([2]string, error) {
	var out [2]string
	dir, err := os.MkdirTemp("", "supvisors-package-test-")
	if err != nil {
		return out, err
	}
	buildDir = dir
	i := slices.IndexFunc(architectures, func(a architecture) bool { return a.goarch == runtime.GOARCH })
	for n, umask := range []int{0o022, 0o077} {
		defer syscall.Umask(syscall.Umask(umask))
		clone := filepath.Join(dir, strings.Repeat("clone", n+1))
		if _, err := runCommand(exec.Command("git", "clone", "--quiet", "../..", clone)); err != nil {
			return out, err
		}
		out[n] = filepath.Join(clone, "bin", "dist")
		if err := run(clone, out[n], architectures[i:i+1], nil, true); err != nil {
			return out, err
		}
	}
	return out, nil
})

var buildDir string // buildDir holds the files of buildTwice, and is removed by TestMain.

func TestMain(m *testing.M) {
	os.Unsetenv("SUPVISORS_LOGIN") // The installed client must not reach a cluster of the user.
	status := m.Run()
	if buildDir != "" {
		os.RemoveAll(buildDir)
	}
	os.Exit(status)
}

func mustMake(t *testing.T) [2]string {
	t.Helper()
	out, err := buildTwice()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestReproducible(t *testing.T) {
	out := mustMake(t)
	entries, err := os.ReadDir(out[0])
	if err != nil {
		t.Fatal(err)
	}
	if len(entries) != 5 {
		t.Errorf("made: %v, want an archive, two packages, a bill of materials and the sums", entries)
	}
	for _, e := range entries {
		one, err := os.ReadFile(filepath.Join(out[0], e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		other, err := os.ReadFile(filepath.Join(out[1], e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(one, other) {
			t.Errorf("%s differs", e.Name())
		}
	}
	check := exec.Command("sha256sum", "--check", "--quiet", "SHA256SUMS")
	check.Dir = out[0]
	if _, err := runCommand(check); err != nil {
		t.Error(err)
	}
}

func TestLintian(t *testing.T) {
	if _, err := exec.LookPath("lintian"); err != nil {
		t.Skip("lintian is not installed")
	}
	printed, err := runCommand(exec.Command("lintian", "--allow-root", "--fail-on", "error,warning", debianPackage(t)))
	if err != nil {
		t.Errorf("%v\n%s", err, printed)
	}
}

func debianPackage(t *testing.T) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(mustMake(t)[0], "*.deb"))
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	return found[0]
}

// TestManualPages compares the options in the man pages with those that the programs print for --help.
func TestManualPages(t *testing.T) {
	for page, program := range map[string]string{"supervisord.1": "./supvisors", "supervisorctl.1": "./supervisorctl"} {
		help, err := goTool("../..", nil, "run", "-trimpath", program, "--help")
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join("man", page))
		if err != nil {
			t.Fatal(err)
		}
		_, options, _ := strings.Cut(strings.ReplaceAll(string(text), `\-`, "-"), ".SH OPTIONS")
		options, _, _ = strings.Cut(options, "\n.SH ")
		inPage, inHelp := longFlags(options, ".TP\n.B "), longFlags(string(help), "\n  ")
		if len(inHelp) == 0 || !slices.Equal(inPage, inHelp) {
			t.Errorf("%s has %v, %s --help %v", page, inPage, program, inHelp)
		}
	}
}

// longFlags returns the sorted long names of the flags in a text, each of whose entries begins with prefix.
func longFlags(text, prefix string) []string {
	var names []string
	entry := regexp.MustCompile(regexp.QuoteMeta(prefix) + `(?:-\w, )?--([\w-]+)`)
	for _, match := range entry.FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	slices.Sort(names)
	return names
}
