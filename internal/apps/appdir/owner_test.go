package appdir

import (
	"errors"
	"os"
	"path"
	"runtime"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/supvisors/supvisors/internal/config"
)

const formerUID, presentUID = 54321, 54322

// openRestored returns a directory with files of formerUID, and the owner that each must have after a repair.
func openRestored(t *testing.T) (Dir, map[string]int) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir, err := Open(config.Release{Path: t.TempDir(), UID: presentUID, GID: presentUID}, Records(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	dir.App = &config.App{Release: dir.Release}
	want := map[string]int{".": presentUID}
	for _, name := range []string{"shared/a/db", "unshared/1/db", "releases/1/code", "home-54321/gem", "logs/own"} {
		err = errors.Join(err, dir.root.MkdirAll(path.Dir(name), 0o755), dir.root.WriteFile(name, nil, 0o644))
		for ; name != "."; name = path.Dir(name) {
			want[name] = presentUID
		}
	}
	want["target"], want["linked"], want["shared/soft"] = formerUID, formerUID, presentUID
	err = errors.Join(err, dir.root.Mkdir("target", 0o755), dir.root.Symlink("../target", "shared/soft"),
		dir.root.WriteFile("linked", nil, 0o644), dir.root.Link("linked", "shared/hard"),
		dir.root.WriteFile("shared/of-root", nil, 0o644))
	for name := range want {
		err = errors.Join(err, dir.root.Lchown(name, formerUID, formerUID))
	}
	if err != nil {
		t.Fatal(err)
	}
	want["shared/of-root"] = 0
	return dir, want
}

func TestRepairOwnersResumesAfterInterruption(t *testing.T) {
	for steps, hasEnded := 1, false; !hasEnded; steps++ {
		dir, want := openRestored(t)
		interrupted, left := dir, steps
		interrupted.afterChange = func() {
			left--
			if left == 0 {
				runtime.Goexit()
			}
		}
		var repair sync.WaitGroup
		var err error
		repair.Go(func() {
			err = interrupted.RepairOwners()
			hasEnded = true
		})
		repair.Wait()
		if err := errors.Join(err, dir.RepairOwners()); err != nil {
			t.Fatal(err)
		}
		for name, uid := range want {
			if got, _ := ownerOf(dir.root, name); got != uid {
				t.Errorf("interrupted after %d steps: %s belongs to %d, want %d", steps, name, got, uid)
			}
		}
	}
}

func TestOwnersOfRootAndBehindLinksStay(t *testing.T) {
	dir, _ := openRestored(t)
	for _, name := range []string{".", "shared", "logs", "releases"} {
		if err := dir.root.Chown(name, 0, 0); err != nil {
			t.Fatal(err)
		}
	}
	link := Folder{Base: dir.Path, Name: "shared/soft"}
	err := errors.Join(dir.RepairOwners(), Folder{Base: dir.Path, Name: "shared"}.GiveTo(presentUID),
		link.GiveTo(presentUID), link.Lock())
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{".": 0, "shared/of-root": 0, "target": formerUID} {
		if got, _ := ownerOf(dir.root, name); got != want {
			t.Errorf("%s belongs to %d, want %d", name, got, want)
		}
	}
}

func TestOnlyEntriesOfOthersAreForeign(t *testing.T) {
	for name, want := range map[string]bool{".supvisors-work": false, DisplacedPrefix + "1": false, "notes": true} {
		entries, err := fstest.MapFS{name + "/file": {}}.ReadDir(".")
		if err != nil {
			t.Fatal(err)
		}
		if got := isForeignEntry(entries[0]); got != want {
			t.Errorf("isForeignEntry(%q) = %t, want %t", name, got, want)
		}
	}
}
