package appdir

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

// interruptAfter calls operation, and ends it like a crash after a number of changes to the directory. It reports
// whether the operation has made that many changes.
func interruptAfter(changes int, dir Dir, operation func(Dir)) (wasInterrupted bool) {
	dir.afterChange = func() {
		changes--
		if changes == 0 {
			wasInterrupted = true
			runtime.Goexit()
		}
	}
	var done sync.WaitGroup
	done.Go(func() { operation(dir) })
	done.Wait()
	return wasInterrupted
}

func TestActivationSurvivesInterruptionAfterEachChange(t *testing.T) {
	for _, tt := range []struct {
		name, item   string
		sharedBefore []string
		before, want fileTree
	}{{
		name: "database", item: "db",
		before: fileTree{"releases/1/db": "live", "releases/1/db-wal": "rows", "releases/1/db-shm": "index"},
		want:   fileTree{"shared/db": "live", "shared/db-wal": "rows", "shared/db-shm": "index"},
	}, {
		name: "folder", item: "data/",
		before: fileTree{"releases/1/data/a/b": "live", "releases/2/data/seed": "shipped"},
		want:   fileTree{"shared/data/a/b": "live"},
	}, {
		name: "replaced link", item: "db", sharedBefore: []string{"db"},
		before: fileTree{"releases/1/db": "live"},
		want:   fileTree{"shared/db": "live"},
	}} {
		t.Run(tt.name, func(t *testing.T) {
			name := path.Clean(tt.item)
			tt.want["releases/1/"+name] = "->shared/" + name
			tt.want["releases/2/"+name] = "->shared/" + name
			activate := func(dir Dir) {
				a := Activation{
					Switch:       Switch{Dir: dir, From: Usage{Folder: "releases/1", Shared: tt.sharedBefore}, To: 2},
					WhileStopped: runDirectly,
				}
				if err := errors.Join(a.Stage(t.Context()), a.Run(t.Context())); err != nil {
					t.Error(err)
				}
			}
			for changes, wasInterrupted := 1, true; wasInterrupted; changes++ {
				dir := newTestData(t, tt.before).dir
				dir.Shared = []string{tt.item}
				wasInterrupted = interruptAfter(changes, dir, activate)
				if err := dir.FinishMove(); err != nil {
					t.Fatalf("after change %d: %v", changes, err)
				}
				checkOldVersionHasData(t, dir, tt.before)
				activate(dir)
				checkTree(t, dir, tt.want)
			}
		})
	}
}

// checkOldVersionHasData reads the files of version 1 as the app would: through links, and like SQLite, which looks for
// its other files beside the real database.
func checkOldVersionHasData(t *testing.T, dir Dir, tree fileTree) {
	t.Helper()
	for name, want := range tree {
		if !strings.HasPrefix(name, "releases/1/") {
			continue
		}
		database, _, _ := strings.Cut(name, "-")
		resolved, _ := filepath.EvalSymlinks(filepath.Join(dir.Path, database))
		if got, err := os.ReadFile(resolved + name[len(database):]); string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestRollbackAfterSharedWasWidened(t *testing.T) {
	dir := newTestData(t, fileTree{"releases/1/main": "code", "shared/data/db": "rows"}).dir
	narrow, wide := []string{"data/db"}, []string{"data/"}
	deploy := Activation{
		Switch:       Switch{Dir: dir, From: Usage{Folder: FolderOf(1), Shared: narrow}, To: 2},
		WhileStopped: runDirectly,
	}
	deploy.Dir.Shared = wide
	rollback := Activation{
		Switch:       Switch{Dir: dir, From: Usage{Folder: FolderOf(2), Shared: wide}, To: 1},
		WhileStopped: runDirectly,
	}
	rollback.Dir.Shared = narrow
	err := errors.Join(dir.linkShared(FolderOf(1), "data/db"), deploy.Run(t.Context()), rollback.Run(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(dir.Path, "releases/1/data/db")); string(text) != "rows" {
		t.Errorf("the earlier version reads %q, %v, want its rows", text, err)
	}
	if dir.Exists(UnsharedFolder) {
		t.Error("a folder with nothing but shared links was set aside")
	}
}

func TestSaveAfterRollbackSupersedesSharedFile(t *testing.T) {
	dir := newTestData(t, fileTree{"releases/1/db": "stale"}).dir
	activate := func(from Usage, to int, shared ...string) {
		t.Helper()
		a := Activation{Switch: Switch{Dir: dir, From: from, To: to}, WhileStopped: runDirectly}
		a.Dir.Shared = shared
		if err := errors.Join(a.Stage(t.Context()), a.Run(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	activate(Usage{Folder: FolderOf(1)}, 2, "db")
	activate(Usage{Folder: FolderOf(2), Shared: []string{"db"}}, 1)
	earlier := time.Now().Add(-time.Hour)
	err := errors.Join(dir.root.Chtimes("shared/db", earlier, earlier),
		dir.root.WriteFile("releases/1/db.tmp", []byte("saved"), 0o644), dir.root.Rename("releases/1/db.tmp", "releases/1/db"))
	if err != nil {
		t.Fatal(err)
	}
	activate(Usage{Folder: FolderOf(1)}, 3, "db")
	checkTree(t, dir, fileTree{
		"releases/1/db": "->shared/db", "releases/2/db": "->shared/db", "releases/3/db": "->shared/db",
		"shared/db": "saved", "unshared/shared/db": "stale",
	})
}

func TestRollbackDoesNotUseDataThatWasSetAside(t *testing.T) {
	for undoesFailure, want := range map[bool]fileTree{
		true:  {"releases/1/db": "own"},
		false: {"releases/1/db": "->shared/db", "unshared/1/db": "own"},
	} {
		dir := newTestData(t, fileTree{"releases/1/db": "own", "shared/db": "other"}).dir
		deploy := Activation{Switch: Switch{Dir: dir, From: Usage{Folder: FolderOf(1)}, To: 2}, WhileStopped: runDirectly}
		deploy.Dir.Shared = []string{"db"}
		rollback := Activation{
			Switch:        Switch{Dir: dir, From: Usage{Folder: FolderOf(2), Shared: deploy.Dir.Shared}, To: 1},
			UndoesFailure: undoesFailure,
		}
		if err := errors.Join(deploy.Run(t.Context()), rollback.Run(t.Context())); err != nil {
			t.Fatal(err)
		}
		want["shared/db"], want["releases/2/db"] = "other", "->shared/db"
		checkTree(t, dir, want)
	}
}
