package filewatch

import (
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/holdtest"
)

func watchSince(w *Watcher, known Files, patterns []string, changed func(string)) (*Task, error) {
	task := w.NewTask(known, patterns, changed)
	return task, task.Start()
}

// folder is a watched folder in which a test writes.
type folder struct {
	t    *testing.T
	path string
	told chan string
}

func (f *folder) write(name, text string) {
	f.t.Helper()
	if err := os.WriteFile(filepath.Join(f.path, name), []byte(text), 0o644); err != nil {
		f.t.Fatal(err)
	}
}

func (f *folder) wants(name string) {
	f.t.Helper()
	select {
	case got := <-f.told:
		if got != filepath.Join(f.path, name) {
			f.t.Errorf("told of %s, wanted %s", got, name)
		}
	case <-time.After(time.Minute):
		f.t.Fatalf("%s was not told", name)
	}
}

// TestWatch checks each way in which a file can change, and that unwatched files are not reported.
func TestWatch(t *testing.T) {
	t.Parallel()
	w := New(slog.New(slog.NewTextHandler(io.Discard, nil)))
	f := &folder{t, t.TempDir(), make(chan string, 10)}
	f.write("a.conf", "one")
	f.write("real", "one")
	if err := os.Symlink("real", filepath.Join(f.path, "link.conf")); err != nil {
		t.Fatal(err)
	}
	task, err := watchSince(w, nil, []string{filepath.Join(f.path, "*.conf")}, func(path string) { f.told <- path })
	if err != nil {
		t.Fatal(err)
	}
	f.write("other", "x")
	f.write("a.conf", "three")
	f.wants("a.conf")
	f.write("b.conf", "new")
	f.wants("b.conf")
	f.write("tmp", "replaced")
	if err := os.Rename(filepath.Join(f.path, "tmp"), filepath.Join(f.path, "b.conf")); err != nil {
		t.Fatal(err)
	}
	f.wants("b.conf")
	f.write("real", "behind a link")
	f.wants("link.conf")
	if err := os.Remove(filepath.Join(f.path, "a.conf")); err != nil {
		t.Fatal(err)
	}
	f.write("c.conf", "after a file has gone")
	f.wants("c.conf")
	task.Stop()
	if _, err := watchSince(w, nil, []string{filepath.Join(f.path, "missing", "x")}, nil); err == nil {
		t.Error("a folder that is missing is no error")
	}
	w.Close()
	w.Close()
	if len(f.told) > 0 {
		t.Errorf("told of %s too", <-f.told)
	}
}

// TestWatchWhatMoves replaces a file indirectly, through a parent directory, a link or a directory that was
// missing.
func TestWatchWhatMoves(t *testing.T) {
	t.Parallel()
	w := New(slog.New(slog.NewTextHandler(io.Discard, nil)))
	defer w.Close()
	f := &folder{t, t.TempDir(), make(chan string, 10)}
	do := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	in := func(name string) string { return filepath.Join(f.path, name) }
	make := func(dir, text string) {
		t.Helper()
		do(os.MkdirAll(in(dir), 0o755))
		f.write(dir+"/x", text)
	}
	turn := func(to string) {
		t.Helper()
		do(os.Symlink(to, in("new")))
		do(os.Rename(in("new"), in("current")))
	}
	make("releases/1/bin", "1")
	make("releases/2/bin", "two")
	make("etc", "1")
	make("more/a", "1")
	turn("releases/1")
	tell := func(path string) { f.told <- path }
	if _, err := watchSince(w, nil, []string{in("current/bin/x"), in("etc/*"), in("more/*/x"), in("later/x")}, tell); err == nil {
		t.Error("a folder that is missing is no error")
	}
	turn("releases/2")
	f.wants("current/bin/x")
	f.write("releases/2/bin/x", "changed")
	f.wants("current/bin/x")
	turn("releases/1")
	f.wants("current/bin/x")
	do(os.RemoveAll(in("etc")))
	make("etc", "again")
	f.wants("etc/x")
	f.write("etc/x", "changed")
	f.wants("etc/x")
	make("more/b", "1")
	f.wants("more/b/x")
	make("later", "1")
	f.wants("later/x")
}

// TestTwoWaysToOneFolder checks that two tasks are both notified when they name one directory by different
// paths.
func TestTwoWaysToOneFolder(t *testing.T) {
	t.Parallel()
	w := New(slog.New(slog.NewTextHandler(io.Discard, nil)))
	defer w.Close()
	f := &folder{t, t.TempDir(), make(chan string, 10)}
	if err := os.Symlink(f.path, f.path+"/link"); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"link/x", "x"} {
		if _, err := watchSince(w, nil, []string{filepath.Join(f.path, name)},
			func(string) { f.told <- filepath.Join(f.path, name) }); err != nil {
			t.Fatal(err)
		}
	}
	f.write("x", "1")
	got := map[string]bool{<-f.told: true, <-f.told: true}
	if len(got) != 2 {
		t.Errorf("told of %v", got)
	}
}

// TestWatchSince checks that a task reports the changes since the saved state of an earlier task.
func TestWatchSince(t *testing.T) {
	t.Parallel()
	w := New(slog.New(slog.NewTextHandler(io.Discard, nil)))
	defer w.Close()
	f := &folder{t, t.TempDir(), make(chan string, 10)}
	f.write("a", "1")
	f.write("b", "1")
	watch := func(known Files) *Task {
		t.Helper()
		text, err := json.Marshal(known)
		if err == nil {
			err = json.Unmarshal(text, &known)
		}
		if err != nil {
			t.Fatal(err)
		}
		task, err := watchSince(w, known, []string{filepath.Join(f.path, "*")}, func(path string) { f.told <- path })
		if err != nil {
			t.Fatal(err)
		}
		return task
	}
	task := watch(nil)
	task.Stop()
	f.write("b", "new")
	task = watch(task.Known())
	f.wants("b")
	task.Stop()
	watch(task.Known())
	f.write("a", "new") // A wrong report of b would arrive before this change.
	f.wants("a")
}

// TestDiskThatStandsStill checks that a task on an unresponsive file system does not block another task.
func TestDiskThatStandsStill(t *testing.T) {
	t.Parallel()
	w := New(slog.New(slog.NewTextHandler(io.Discard, nil)))
	f := &folder{t, t.TempDir(), make(chan string, 10)}
	held := filepath.Join(f.path, "held")
	if err := os.Mkdir(held, 0o755); err != nil {
		t.Fatal(err)
	}
	f.write("held/z", "written while no daemon ran")
	release, err := holdtest.BlockFolder(held)
	if err != nil {
		t.Skip(err)
	}
	defer release()
	tell := func(path string) { f.told <- path }
	behind, err := watchSince(w, Files{}, []string{filepath.Join(held, "*")}, tell)
	if !errors.Is(err, errUnresponsive) {
		t.Errorf("error %v", err)
	}
	stopped, _ := watchSince(w, nil, []string{filepath.Join(held, "*")}, tell)
	stopped.Stop()
	if len(behind.Known()) > 0 || stopped.Known() != nil {
		t.Error("files are known that nobody has seen")
	}
	if _, err := watchSince(w, nil, []string{filepath.Join(f.path, "x")}, tell); err != nil {
		t.Fatal(err)
	}
	f.write("x", "1")
	f.wants("x")
	release()
	f.wants("held/z")
	w.Close()
}
