package upgrade

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// previousRelease is the commit of the release that the tests upgrade from.
const previousRelease = "c6bc151f9"

// olderReleases has the commits of the releases that must be refused, by their numbers. The stream of a node changed its
// form between the two.
var olderReleases = map[string]string{"0.4": "51f60cf3", "0.6": "ac2bbf4d7"}

// skipUnlessChosen skips the test unless the variable UPGRADE, which make sets to RELEASES, lists the commit.
func skipUnlessChosen(t *testing.T, commit string) {
	t.Helper()
	known := append(slices.Sorted(maps.Values(olderReleases)), previousRelease)
	chosen := strings.Fields(os.Getenv("UPGRADE"))
	for _, name := range chosen {
		if !slices.Contains(known, name) {
			t.Fatalf("no test starts from the release %q: choose among %v", name, known)
		}
	}
	if !slices.Contains(chosen, commit) {
		t.Skip("for make test-system ONLY=upgrade RELEASES='" + previousRelease + " " + commit + "'")
	}
}

// buildRelease returns a folder with supvisors and supervisorctl of a commit. It builds them from the history of
// the repository, and keeps them in bin/cache for the next run. It skips the test if the release is not chosen.
func buildRelease(t *testing.T, commit string) string {
	t.Helper()
	skipUnlessChosen(t, commit)
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	cached := filepath.Join(root, "bin", "cache", "release-"+commit)
	if _, err := os.Stat(cached); err == nil {
		return cached
	}
	if err := exec.Command("git", "-C", root, "cat-file", "-e", commit+"^{commit}").Run(); err != nil {
		t.Skipf("needs commit %s, which a shallow clone or a tarball lacks: git fetch --unshallow", commit)
	}
	source := t.TempDir()
	run(t, root, "git", "archive", "--output", filepath.Join(source, "source.tar"), commit)
	run(t, source, "tar", "xf", "source.tar")
	// The folder gets its name only when it is complete, so that an interrupted build is not taken for a cached one.
	partial := cached + ".partial"
	// The build inherits the GOFLAGS of make, so it reuses the compiled standard library and dependencies.
	run(t, source, "go", "build", "-trimpath", "-buildvcs=false", "-o", partial+"/", "./supvisors", "./supervisorctl")
	if err := os.Rename(partial, cached); err != nil {
		t.Fatal(err)
	}
	return cached
}

func run(t *testing.T, dir string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
}
