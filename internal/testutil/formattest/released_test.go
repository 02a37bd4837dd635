package formattest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// lastRelease is the commit of the latest release. Its golden files of stored formats include those of all earlier
// releases.
const lastRelease = "c6bc151f9"

// transientFormats lists, by package, the formats that are only sent or handed over. Only the previous release can
// write them, so their older golden files may be deleted. Any other format counts as stored, and keeps all its files.
var transientFormats = map[string][]string{
	"internal/api":          {"countedline"},
	"internal/apps/appdata": {"request", "response", "transfer-end"},
	"internal/apps/deploy": {
		"handover", "kept-offer", "question", "request", "status", "survey", "verdict",
	},
	"internal/apps/deploy/pages":       {"page-query"},
	"internal/apps/ingress":            {"traffic-query", "traffic-report"},
	"internal/apps/rollout":            {"news"},
	"internal/cluster":                 {"delta", "order", "report"},
	"internal/cluster/lease":           {"ledger", "message", "request"},
	"internal/cluster/node":            {"caller", "packed-report"},
	"internal/cluster/node/enroll":     {"join-request", "join-response", "message"},
	"internal/cluster/node/gossip":     {"meta"},
	"internal/daemon":                  {"handover"},
	"internal/daemon/parts/clustering": {"handover", "managed-answer", "managed-query"},
	"internal/daemon/parts/failover":   {"handover"},
	"internal/operate/dashboard":       {"usage"},
	"internal/operate/notify":          {"peer-report", "peer-request"},
	"internal/operate/problems":        {"response"},
	"internal/supervisor":              {"handover"},
	"internal/supervisor/child":        {"shim"},
	"internal/supervisor/fence":        {"failover"},
}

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

func (f format) isTransient() bool { return slices.Contains(transientFormats[f.folder], f.name) }

// formatOf returns the format of a golden file. isGolden is false for any other file.
func formatOf(file string) (f format, isGolden bool) {
	folder, name, isGolden := strings.Cut(file, "/testdata/formats/")
	name, _, _ = strings.Cut(name, ".")
	return format{folder: folder, name: name}, isGolden
}

// compareReleases orders two golden files of one format by their releases. An unreleased file is the newest.
func compareReleases(a, b string) int {
	numbersOf := func(file string) []int {
		_, release, _ := strings.Cut(filepath.Base(file), ".")
		var major, minor int
		if _, err := fmt.Sscanf(release, "%d.%d", &major, &minor); err != nil {
			return []int{math.MaxInt}
		}
		return []int{major, minor}
	}
	return cmp.Or(slices.Compare(numbersOf(a), numbersOf(b)), strings.Compare(a, b))
}

// selectBinding returns the golden files among those of a release whose values must stay: all files of a stored format,
// and the newest file of a transient one.
func selectBinding(files []string) (binding []string) {
	filesOf := map[format][]string{}
	for _, file := range files {
		if f, isGolden := formatOf(file); isGolden {
			filesOf[f] = append(filesOf[f], file)
		}
	}
	for f, golden := range filesOf {
		if f.isTransient() {
			golden = []string{slices.MaxFunc(golden, compareReleases)}
		}
		binding = append(binding, golden...)
	}
	slices.Sort(binding)
	return binding
}

func TestSelectBinding(t *testing.T) {
	const folder = "internal/cluster/lease/testdata/formats/"
	files := []struct {
		name      string
		isBinding bool
	}{
		{"leases.0.1c.json", true},
		{"leases.0.5.json", true},
		{"ledger.0.3.json", false},
		{"ledger.unreleased.json", true},
		{"message.0.10.json", true},
		{"message.0.9.json", false},
		{"request.0.1c.json", false},
		{"request.0.1d.json", true},
	}
	all := []string{"internal/cluster/lease/doc.go"}
	var want []string
	for _, file := range files {
		all = append(all, folder+file.name)
		if file.isBinding {
			want = append(want, folder+file.name)
		}
	}
	if got := selectBinding(all); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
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

// TestReleasedValuesStayPinned checks that the golden files of the releases still have every path and value that any
// release has pinned for a stored format, and that the last release has pinned for a transient one.
func TestReleasedValuesStayPinned(t *testing.T) {
	slowtest.SkipIfShort(t)
	listing, err := runGit("ls-tree", "-r", "--name-only", lastRelease)
	if err != nil {
		t.Skip("needs the Git history")
	}
	pinsOf := readPins(t)
	binding := selectBinding(strings.Split(string(listing), "\n"))
	for _, file := range binding {
		f, _ := formatOf(file)
		released, err := runGit("show", lastRelease+":"+file)
		if err != nil {
			t.Fatal(err)
		}
		for _, lost := range findLostPins(released, f.name, pinsOf) {
			t.Errorf("%s had %s = %v, which no golden file has now", file, lost.path, lost.value)
		}
	}
	if len(binding) == 0 {
		t.Errorf("commit %s has no golden files", lastRelease)
	}
}
