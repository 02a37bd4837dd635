package appdir

import (
	"errors"
	"testing"
)

func shareDataFolder(t *testing.T, tree fileTree, sharedBefore ...string) *Activation {
	t.Helper()
	dir := newTestData(t, tree).dir
	dir.Shared = []string{"data/"}
	a := &Activation{
		Switch:       Switch{Dir: dir, From: Usage{Folder: FolderOf(1), Shared: sharedBefore}, To: 2},
		WhileStopped: runDirectly,
	}
	if err := errors.Join(a.Stage(t.Context()), a.Run(t.Context())); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestNewlySharedFolderGetsOnlyMissingEntries(t *testing.T) {
	a := shareDataFolder(t, fileTree{
		"releases/1/data/a/db":     "live",
		"releases/2/data/a/db":     "uploaded",
		"releases/2/data/a/db-wal": "of another database",
		"releases/2/data/a/new":    "uploaded",
		"releases/2/data/seed":     "deleted by the app",
	})
	checkTree(t, a.Dir, fileTree{
		"releases/1/data": "->shared/data", "releases/2/data": "->shared/data",
		"shared/data/a/db": "live", "shared/data/a/new": "uploaded",
	})
}

func TestFailedVersionWithdrawsProvidedEntries(t *testing.T) {
	a := shareDataFolder(t, fileTree{
		"releases/1/data/a": "->shared/data/a", "shared/data/a": "live",
		"releases/1/data/seed": "shipped", "releases/2/data/seed": "shipped",
	}, "data/a")
	if !a.Dir.Exists("shared/data/seed") {
		t.Fatal("the version has not provided its file")
	}
	a.From, a.To, a.UndoesFailure = Usage{Folder: FolderOf(2), Shared: a.Dir.Shared}, 1, true
	a.Dir.Shared = []string{"data/a"}
	if err := a.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	checkTree(t, a.Dir, fileTree{
		"releases/1/data/a": "->shared/data/a", "shared/data/a": "live",
		"releases/1/data/seed": "shipped", "releases/2/data": "->shared/data",
	})
}
