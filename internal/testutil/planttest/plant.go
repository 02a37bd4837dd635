package planttest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Bug describes a fixed bug that a simulation must find when the fix is removed.
type Bug struct {
	Fault     string // Fault says in one sentence how the product misbehaves without the fix.
	File      string // File is the path of the fixed file, relative to the repository root.
	Fix       string // Fix is the source text of the fix. It must occur exactly once in File.
	Without   string // Without is the source text that replaces the fix.
	Story     string // Story names the subtest of TestRegressions that finds the bug. It replaces Test, First and Seeds.
	Test      string // Test names the simulation or a scripted test. The default is TestSimulation.
	First     string // First is the first random seed to try. The default is 1.
	Seeds     string // Seeds is the maximum number of seeds to try. The default is 1000.
	Violation string // Violation is a regular expression that the simulation's report must match.
}

// Find checks that the simulation of the calling package finds each bug. That takes minutes, so it happens only
// if PLANTED is set, as under "make nightly". Otherwise Find only checks that each fix and story still exists.
func Find(t *testing.T, bugs []Bug) {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	root := filepath.Dir(string(mod))
	if os.Getenv("PLANTED") == "" {
		for _, bug := range bugs {
			if _, err := bug.sourceWithoutFix(root); err != nil {
				t.Error(err)
			}
			if bug.Story != "" {
				if _, err := os.Stat(filepath.Join("testdata", "stories", bug.Story+".json")); err != nil {
					t.Error(err)
				}
			}
		}
		return
	}
	for _, bug := range bugs {
		t.Run(bug.Fault, func(t *testing.T) {
			t.Parallel()
			bug.runSimulation(t, root)
		})
	}
}

func (b Bug) runSimulation(t *testing.T, root string) {
	args := []string{"test", "-vet=off", "-ldflags=-s -w", "-timeout=30m", "-overlay", b.writeOverlay(t, root)}
	if b.Story != "" {
		// Goroutines that wake at the same virtual time run in any order, so a story may need several tries.
		args = append(args, "-count=30", "-failfast", "-run", "^TestRegressions$/^"+b.Story+"$")
	} else {
		args = append(args, "-count=1", "-run", "^"+cmp.Or(b.Test, "TestSimulation")+"$", "-brief",
			"-first", cmp.Or(b.First, "1"), "-seeds", cmp.Or(b.Seeds, "1000"))
	}
	out, err := exec.Command("go", args...).CombinedOutput()
	switch found := findViolation(out); {
	case err == nil:
		t.Errorf("not found by: go %s", strings.Join(args[1:], " "))
	case found == nil:
		t.Errorf("the simulation does not run: %s", out)
	case b.Violation == "" || !regexp.MustCompile(b.Violation).Match(found[2]):
		t.Errorf("want %q, and %s finds: %s", b.Violation, found[1], found[2])
	default:
		t.Logf("%s: %s", found[1], found[2])
	}
}

// reportPatterns match the origin of the story and the violation in the output of a failed test. A simulation names
// its seed or a stored story. The violation of a scripted test is its first message.
var reportPatterns = []*regexp.Regexp{
	regexp.MustCompile(`(?m)(-(?:seed|first) \d+|stored story)[^:]*: (.*)$`),
	regexp.MustCompile(`(?m)--- FAIL: (\S+) .*\n +\w+\.go:\d+: (.*)$`),
}

// findViolation returns the submatches of the first of reportPatterns that matches out, or nil.
func findViolation(out []byte) [][]byte {
	for _, pattern := range reportPatterns {
		if found := pattern.FindSubmatch(out); found != nil {
			return found
		}
	}
	return nil
}

// sourceWithoutFix returns the contents of b.File with the fix removed.
func (b Bug) sourceWithoutFix(root string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(root, b.File))
	if err != nil {
		return nil, err
	}
	if n := strings.Count(string(text), b.Fix); n != 1 {
		return nil, fmt.Errorf("%s contains this fix %d times, not once. Copy it again from the current code:\n%s",
			b.File, n, b.Fix)
	}
	return []byte(strings.Replace(string(text), b.Fix, b.Without, 1)), nil
}

// writeOverlay writes a file for "go test -overlay" that removes the fix, and returns its path.
func (b Bug) writeOverlay(t *testing.T, root string) string {
	text, err := b.sourceWithoutFix(root)
	if err != nil {
		t.Fatal(err)
	}
	changed := filepath.Join(t.TempDir(), filepath.Base(b.File))
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	list, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(root, b.File): changed}})
	if err == nil {
		err = os.WriteFile(changed, text, 0o600)
	}
	if err == nil {
		err = os.WriteFile(overlay, list, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return overlay
}
