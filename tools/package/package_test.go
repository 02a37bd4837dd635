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
// permissions. The second build happens as on a Mac. It returns the two output folders.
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
		if n == 1 {
			defer imitateMac()()
		}
		out[n] = filepath.Join(clone, "bin", "dist")
		if err := run(clone, out[n], architectures[i:i+1], nil, true); err != nil {
			return out, err
		}
	}
	return out, nil
})

// imitateMac makes a Mac the default target of the go command, until restore is called. The daemon then does not
// compile, and no program runs, unless the command names its target.
func imitateMac() (restore func()) {
	goos, goarch := os.Getenv("GOOS"), os.Getenv("GOARCH")
	os.Setenv("GOOS", "darwin")
	os.Setenv("GOARCH", "arm64")
	return func() {
		os.Setenv("GOOS", goos) // The go command ignores an empty variable.
		os.Setenv("GOARCH", goarch)
	}
}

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

// TestFilesMatchPrograms compares what the tool reads from the source with what the client prints.
func TestFilesMatchPrograms(t *testing.T) {
	const root = "../.."
	tree := t.TempDir()
	restore := imitateMac()
	err := writeCommonFiles(root, tree)
	restore()
	if err != nil {
		t.Fatal(err)
	}
	env := []string{"GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH}
	if _, err := goTool(root, env, "build", "-trimpath", "-o", tree, "./supervisorctl"); err != nil {
		t.Fatal(err)
	}
	client := filepath.Join(tree, "supervisorctl")
	for shell, name := range completions {
		want, err := runCommand(exec.Command(client, "completion", shell))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(filepath.Join(tree, "completion", name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is not what the client prints for %s: %v", name, shell, err)
		}
	}
	version, err := readVersion(root)
	if err != nil {
		t.Fatal(err)
	}
	printed, err := runCommand(exec.Command(client, "--version"))
	if err != nil || !slices.Contains(strings.Fields(string(printed)), version) {
		t.Errorf("the client prints %q and %v, want the version %s", printed, err, version)
	}
}

func TestGoLicenceOfHomebrew(t *testing.T) {
	prefix, to := t.TempDir(), filepath.Join(t.TempDir(), "LICENSE")
	if err := writeFile(filepath.Join(prefix, "LICENSE"), []byte("licence")); err != nil {
		t.Fatal(err)
	}
	if err := copyGoLicence(filepath.Join(prefix, "libexec"), to); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(to); err != nil || string(got) != "licence" {
		t.Errorf("got %q, %v", got, err)
	}
}

// The ingress needs the system's roots to reach a certificate authority.
func TestPackageDependsOnCertificates(t *testing.T) {
	if _, err := exec.LookPath("dpkg-deb"); err != nil {
		t.Skip("needs dpkg-deb")
	}
	depends, err := runCommand(exec.Command("dpkg-deb", "--field", debianPackage(t), "Depends"))
	if err != nil || !strings.Contains(string(depends), "ca-certificates") {
		t.Errorf("the package depends on %q: %v", depends, err)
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

func TestSourcesNameTheMozillaModules(t *testing.T) {
	to := t.TempDir()
	for range 2 { // Each architecture adds its modules.
		if err := copyLicences("../..", to, nil, []string{"./supvisors"}); err != nil {
			t.Fatal(err)
		}
	}
	sources, err := os.ReadFile(filepath.Join(to, "SOURCES"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Mozilla Public License", "github.com/hashicorp/memberlist@v"} {
		if got := bytes.Count(sources, []byte(want)); got != 1 {
			t.Errorf("SOURCES has %q %d times, want once:\n%s", want, got, sources)
		}
	}
}
