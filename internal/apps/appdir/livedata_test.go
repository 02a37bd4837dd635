package appdir

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// fileTree maps names to contents. The content "->NAME" stands for a link to NAME in the app's path.
type fileTree map[string]string

// newTestData returns an app that runs from releases/1. Its archives have db and data/seed, which contain "shipped".
func newTestData(t *testing.T, tree fileTree) *liveData {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := Open(config.Release{Name: "shop", Path: t.TempDir(), UID: -1, GID: -1}, Records(t.TempDir()))
	check(err)
	t.Cleanup(func() { dir.Close() })
	dir.skipsSync = true
	check(dir.makeFolder(sharedFolder))
	for name, text := range tree {
		if target, isLink := strings.CutPrefix(text, "->"); isLink {
			check(dir.linkIfMissing(name, target))
		} else {
			check(errors.Join(dir.makeFolder(path.Dir(name)), dir.root.WriteFile(name, []byte(text), 0o644)))
		}
	}
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for _, name := range []string{"db", "data/seed"} {
		check(w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len("shipped"))}))
		_, err := w.Write([]byte("shipped"))
		check(err)
	}
	check(w.Close())
	for _, number := range []int{1, 2} {
		check(os.WriteFile(dir.Records.ArchivePath(number), packed.Bytes(), 0o600))
	}
	return newLiveData(t.Context(), dir, []string{"db", "data/"}, "releases/1")
}

func checkTree(t *testing.T, dir Dir, want fileTree) {
	t.Helper()
	got := fileTree{}
	err := fs.WalkDir(dir.root.FS(), ".", func(name string, _ fs.DirEntry, err error) error {
		if target, err := dir.root.Readlink(name); err == nil {
			got[name] = "->" + strings.TrimPrefix(target, dir.Path+"/")
		} else if text, err := dir.root.ReadFile(name); err == nil {
			got[name] = string(text)
		}
		return err
	})
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v\nwant %v", got, err, want)
	}
}

func TestAddedSharedPathKeepsData(t *testing.T) {
	for _, tt := range []struct {
		name, item   string
		before, want fileTree
	}{{
		name: "changed file of the same size", item: "db",
		before: fileTree{"releases/1/db": "changed", "releases/2/db": "shipped"},
		want:   fileTree{"releases/1/db": "->shared/db", "shared/db": "changed"},
	}, {
		name: "unchanged file", item: "db",
		before: fileTree{"releases/1/db": "shipped", "releases/2/db": "newer"},
		want:   fileTree{"releases/1/db": "shipped", "shared/db": "newer"},
	}, {
		name: "changes only in the write-ahead log", item: "db",
		before: fileTree{"releases/1/db": "shipped", "releases/1/db-wal": "rows"},
		want:   fileTree{"releases/1/db": "->shared/db", "shared/db": "shipped", "shared/db-wal": "rows"},
	}, {
		name: "occupied place", item: "db",
		before: fileTree{"releases/1/db": "live", "shared/db": "other", "unshared/1/db": "earlier"},
		want: fileTree{
			"releases/1/db": "->unshared/1/db.2", "shared/db": "other", "unshared/1/db": "earlier", "unshared/1/db.2": "live",
		},
	}, {
		name: "folder", item: "data/",
		before: fileTree{"releases/1/data/seed": "shipped", "releases/1/data/a/b": "live"},
		want:   fileTree{"releases/1/data": "->shared/data", "shared/data/seed": "shipped", "shared/data/a/b": "live"},
	}, {
		name: "folder around a shared file", item: "data/",
		before: fileTree{"releases/1/data/a": "->shared/data/a", "shared/data/a": "A", "releases/1/data/b": "B"},
		want: fileTree{
			"releases/1/data/a": "->shared/data/a", "shared/data/a": "A",
			"releases/1/data/b": "->shared/data/b", "shared/data/b": "B",
		},
	}, {
		name: "folder around a shared path that has left the node", item: "data/",
		before: fileTree{"releases/1/data/a": "->shared/data/a"},
		want:   fileTree{"releases/1/data/a": "->shared/data/a"},
	}, {
		name: "planted link", item: "data/a",
		before: fileTree{"releases/1/data": "->logs", "logs/a": "private"},
		want:   fileTree{"releases/1/data": "->logs", "logs/a": "private"},
	}} {
		t.Run(tt.name, func(t *testing.T) {
			data := newTestData(t, tt.before)
			err := errors.Join(data.stage("releases/2", tt.item), data.moveToShared(tt.item))
			if err == nil {
				_, err = data.link("releases/2", tt.item)
			}
			if err != nil {
				t.Fatal(err)
			}
			tt.want[path.Join("releases/2", tt.item)] = "->" + path.Join(sharedFolder, tt.item)
			checkTree(t, data.dir, tt.want)
		})
	}
}

func TestMoveFinishesAfterCrashAtEachStep(t *testing.T) {
	done := fileTree{"releases/1/db": "->shared/db", "shared/db": "live", "shared/db-wal": "rows"}
	for _, tree := range []fileTree{
		{"releases/1/db": "live", "releases/1/db-wal": "rows"},
		{"releases/1/db": "live", "shared/db-wal": "rows"},
		{"shared/db": "live", "shared/db-wal": "rows"},
		done,
	} {
		data := newTestData(t, tree)
		if err := (dataMove{From: "releases/1/db", To: "shared/db"}).finish(data.dir); err != nil {
			t.Error(err)
		}
		checkTree(t, data.dir, done)
	}
}

func TestMoveRefusesJournalOfAnotherDatabase(t *testing.T) {
	tree := fileTree{"releases/1/db": "live", "shared/db-journal": "other"}
	data := newTestData(t, tree)
	if err := data.moveToShared("db"); err == nil {
		t.Error("the move has succeeded")
	}
	checkTree(t, data.dir, tree)
}

func TestMoveRefusesAnotherFileSystem(t *testing.T) {
	// The check only reads, and /proc is a separate mount that needs no privileges.
	dir, err := Open(config.Release{Path: "/"}, "")
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	err = dataMove{From: "releases/1/db", To: "proc/db"}.check(dir)
	if err == nil || !strings.Contains(err.Error(), "different file systems") {
		t.Errorf("got %v, want a refusal", err)
	}
}
