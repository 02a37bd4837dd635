package formattest

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// lastRelease is the commit of the latest release. Its golden files include those of all earlier releases.
const lastRelease = "ac2bbf4d7"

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

// A format is the set of golden files with one name in one package.
type format struct{ folder, name string }

// formatOf returns the format of a golden file. isGolden is false for any other file.
func formatOf(file string) (f format, isGolden bool) {
	folder, name, isGolden := strings.Cut(file, "/testdata/formats/")
	name, _, _ = strings.Cut(name, ".")
	return format{folder: folder, name: name}, isGolden
}

// readPins returns the values that the golden files of the releases have in this checkout.
func readPins(t *testing.T) map[format]map[pin]bool {
	t.Helper()
	listing, err := runGit("ls-files", "--cached", "--others", "--exclude-standard")
	if err != nil {
		t.Fatal(err)
	}
	pinsOf := map[format]map[pin]bool{}
	for file := range strings.SplitSeq(string(listing), "\n") {
		f, isGolden := formatOf(file)
		if !isGolden || strings.HasSuffix(file, unreleasedSuffix) {
			continue
		}
		golden, err := os.ReadFile(filepath.Join(repository, file))
		if errors.Is(err, fs.ErrNotExist) {
			continue // Git's index still lists a file whose removal is not staged.
		}
		if err != nil {
			t.Fatal(err)
		}
		if pinsOf[f] == nil {
			pinsOf[f] = map[pin]bool{}
		}
		for path, value := range leaves(golden) {
			pinsOf[f][pin{path: path, value: value}] = true
		}
	}
	return pinsOf
}

// findLostPins returns the values of a released golden file that its format no longer has. A format may move to another
// package, so the result comes from the best match among all formats with the file's name.
func findLostPins(released []byte, name string, pinsOf map[format]map[pin]bool) []pin {
	var all []pin
	for path, value := range leaves(released) {
		all = append(all, pin{path: path, value: value})
	}
	fewest := all
	for f, present := range pinsOf {
		if f.name != name {
			continue
		}
		lost := slices.DeleteFunc(slices.Clone(all), func(p pin) bool { return present[p] })
		if len(lost) < len(fewest) {
			fewest = lost
		}
	}
	return fewest
}

// TestReleasedValuesStayPinned checks that every path and value that a release has pinned is still in the golden files
// of the releases.
func TestReleasedValuesStayPinned(t *testing.T) {
	slowtest.SkipIfShort(t)
	listing, err := runGit("ls-tree", "-r", "--name-only", lastRelease)
	if err != nil {
		t.Skip("needs the Git history")
	}
	pinsOf := readPins(t)
	compared := 0
	for file := range strings.SplitSeq(string(listing), "\n") {
		f, isGolden := formatOf(file)
		if !isGolden {
			continue
		}
		compared++
		released, err := runGit("show", lastRelease+":"+file)
		if err != nil {
			t.Fatal(err)
		}
		for _, lost := range findLostPins(released, f.name, pinsOf) {
			t.Errorf("%s had %s = %v, which no golden file has now", file, lost.path, lost.value)
		}
	}
	if compared == 0 {
		t.Errorf("commit %s has no golden files", lastRelease)
	}
}
