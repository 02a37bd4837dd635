package formattest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// lastRelease is the commit of the latest release. Its golden files include those of all earlier releases.
const lastRelease = "c0bfcd34"

// repository is the top folder of the checkout.
const repository = "../../.."

func runGit(args ...string) ([]byte, error) {
	return exec.Command("git", append([]string{"-C", repository}, args...)...).Output()
}

// A pin is one value of a JSON document, with its path.
type pin struct {
	path  string
	value any
}

// readPins returns the values in the present golden files of a format.
func readPins(t *testing.T, format string) map[pin]bool {
	t.Helper()
	pins := map[pin]bool{}
	files, _ := filepath.Glob(filepath.Join(repository, format) + ".*.json")
	for _, file := range files {
		if strings.HasSuffix(file, unreleasedSuffix) {
			continue
		}
		golden, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for path, value := range leaves(golden) {
			pins[pin{path: path, value: value}] = true
		}
	}
	return pins
}

// TestReleasedValuesStayPinned checks that every path and value that a release has pinned is still in the golden files
// of the releases.
func TestReleasedValuesStayPinned(t *testing.T) {
	slowtest.SkipIfShort(t)
	listing, err := runGit("ls-tree", "-r", "--name-only", lastRelease)
	if err != nil {
		t.Skip("needs the Git history")
	}
	pinsOf := map[string]map[pin]bool{}
	for file := range strings.SplitSeq(string(listing), "\n") {
		folder, name := filepath.Split(file)
		if !strings.HasSuffix(folder, "/testdata/formats/") {
			continue
		}
		name, _, _ = strings.Cut(name, ".")
		format := folder + name
		if pinsOf[format] == nil {
			pinsOf[format] = readPins(t, format)
		}
		released, err := runGit("show", lastRelease+":"+file)
		if err != nil {
			t.Fatal(err)
		}
		for path, value := range leaves(released) {
			if !pinsOf[format][pin{path: path, value: value}] {
				t.Errorf("%s had %s = %v, which no golden file has now", file, path, value)
			}
		}
	}
	if len(pinsOf) == 0 {
		t.Errorf("commit %s has no golden files", lastRelease)
	}
}
