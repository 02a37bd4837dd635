// Package planttest proves that a simulation finds bugs. It takes one cure out of the product's code for a single build, plays stories with that
// build, and expects the violation that belongs to the bug. The files of the repository stay as they are.
//
// Each simulation has a table of bugs in its planted_test.go. To add a row:
//
//  1. Copy the cure from the code, with as much around it as makes it unique. Write what stands there without it.
//  2. Leave Violation empty, and run the row: PLANTED=1 go test -run 'TestPlanted/part_of_the_fault' -v ./internal/supervisor/nodetest
//  3. The test fails with what the simulation has found, and the seed. Write down the part of the violation that tells the bug from others.
//     Set Seeds if the bug needs more stories than the default, or First if it is found late.
//
// When the code changes, the test of a row may fail because the cure is not there any more. Then copy it again, or remove the row with the cure.
package planttest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Bug is a bug that was cured, and that a simulation must find when the cure is taken out.
type Bug struct {
	Fault     string // what the product does without the cure, in one sentence
	File      string // of the cure, from the root of the repository
	Cure      string // its text, which is there once
	Without   string // what stands there instead
	Test      string // plays the stories; TestSimulation if empty
	First     string // seed; 1 if empty
	Seeds     string // how many stories are played at most; 1000 if empty
	Violation string // a regular expression for what the simulation reports
}

// Find has the simulation in the package of the test find each bug. This takes minutes, so it is for make planted alone; other runs see that each cure is there.
func Find(t *testing.T, bugs []Bug) {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	root := filepath.Dir(string(mod))
	if os.Getenv("PLANTED") == "" {
		for _, bug := range bugs {
			if _, err := bug.without(root); err != nil {
				t.Error(err)
			}
		}
		if !t.Failed() {
			t.Skip("for make planted")
		}
		return
	}
	for _, bug := range bugs {
		t.Run(bug.Fault, func(t *testing.T) {
			t.Parallel()
			bug.find(t, root)
		})
	}
}

func (b Bug) find(t *testing.T, root string) {
	args := []string{"test", "-count=1", "-vet=off", "-timeout=30m", "-overlay", b.plant(t, root),
		"-run", "^" + or(b.Test, "TestSimulation") + "$", "-short", "-first", or(b.First, "1"), "-seeds",
		or(b.Seeds, "1000")}
	out, err := exec.Command("go", args...).CombinedOutput()
	switch found := report.FindSubmatch(out); {
	case err == nil:
		t.Errorf("not found by: go %s", strings.Join(args[1:], " "))
	case found == nil:
		t.Errorf("the simulation does not run: %s", out)
	case b.Violation == "" || !regexp.MustCompile(b.Violation).Match(found[2]):
		t.Errorf("want %q, and seed %s finds: %s", b.Violation, found[1], found[2])
	default:
		t.Logf("seed %s: %s", found[1], found[2])
	}
}

// report is how a simulation tells what it has found.
var report = regexp.MustCompile(`(?m)-(?:seed|first) (\d+)[^:]*: (.*)$`)

// without returns the text of the file in which the cure is missing.
func (b Bug) without(root string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(root, b.File))
	if err != nil {
		return nil, err
	}
	if n := strings.Count(string(text), b.Cure); n != 1 {
		return nil, fmt.Errorf("%s has this cure %d times, not once. Copy it from the code as it is now:\n%s", b.File,
			n, b.Cure)
	}
	return []byte(strings.Replace(string(text), b.Cure, b.Without, 1)), nil
}

// plant returns the overlay in which the cure is missing.
func (b Bug) plant(t *testing.T, root string) string {
	text, err := b.without(root)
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

func or(value, otherwise string) string {
	if value == "" {
		return otherwise
	}
	return value
}
