package eventlog

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// starting returns the folder of a daemon that starts.
func starting(t testing.TB, dir string) (*Folder, *told) {
	t.Helper()
	log := &told{}
	f := NewFolder(FolderConfig{Dir: dir, Logger: slog.New(slog.NewTextHandler(log, nil))})
	t.Cleanup(f.Close)
	return f, log
}

// TestDamageIsMended spoils a file in every way that a power cut, a full disk or a bad block leaves it: what was last written is still there.
func TestDamageIsMended(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	f, _ := starting(t, dir)
	for _, state := range []string{"first", "last"} {
		if err := f.Save("node.json", registration{State: state}); err != nil {
			t.Fatal(err)
		}
	}
	f.Close()
	sound, err := os.ReadFile(f.Path("node.json"))
	if err != nil {
		t.Fatal(err)
	}
	var harms []string
	for n := range len(sound) - 2 { // the last brace and the line end
		harms = append(harms, string(sound[:n]))
	}
	harms = append(harms, strings.Repeat("\x00", len(sound)), strings.Repeat("\x00", 4096),
		string(sound[:20])+strings.Repeat("\x00", 30))
	for _, harm := range harms {
		put(t, f.Path("node.json"), harm)
		f, log := starting(t, dir)
		var r registration
		if err := f.Load("node.json", &r); err != nil || r.State != "last" {
			t.Fatalf("%q: %+v, %v", harm, r, err)
		}
		if log.count("level=ERROR") != 1 || log.count("its copy is used") != 1 || log.count("node.json.damaged-") != 1 {
			t.Errorf("told: %s", log.all.String())
		}
		if now, _ := os.ReadFile(f.Path("node.json")); string(now) != string(sound) {
			t.Errorf("the file is now %q", now)
		}
		f.Close()
	}
	// both are damaged
	put(t, f.Path("node.json"), "")
	put(t, f.copyOf("node.json"), "")
	f, log := starting(t, dir)
	if err := f.Load("node.json", &registration{}); !errors.Is(err, fs.ErrNotExist) ||
		log.count("what it held is lost") != 1 {
		t.Errorf("got %v, told: %s", err, log.all.String())
	}
}

// Who removes a file means it: nothing brings it back.
func TestRemovedFileStaysAway(t *testing.T) {
	f := newFolder(t)
	if err := f.Save("node.json", registration{State: "old"}); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(f.Path("node.json")); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"", "damaged"} {
		if content != "" {
			put(t, f.Path("node.json"), content)
		}
		if err := f.Load("node.json", &registration{}); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v", err)
		}
	}
}

// TestHeld has a disk that takes nothing: what is saved at the start holds, later saves tell it, and the end writes what it can.
func TestHeld(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	f, log := starting(t, dir)
	put(t, dir, "a file in its place")
	for _, state := range []string{"early", "late"} {
		if err := f.Save("node.json", registration{State: state}); err != nil {
			t.Fatal(err)
		}
	}
	if f.Failed() == nil || log.count("level=") != 1 || log.count("nothing is kept") != 1 {
		t.Errorf("failed: %v, told: %s", f.Failed(), log.all.String())
	}
	var r registration
	if err := f.Load("node.json", &r); err != nil || r.State != "late" {
		t.Errorf("got %+v, %v", r, err)
	}
	f.Started()
	if err := f.Save("node.json", registration{State: "refused"}); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("got %v", err)
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	f.Close()
	f, _ = starting(t, dir)
	if err := f.Load("node.json", &r); err != nil || r.State != "late" {
		t.Errorf("after the end: %+v, %v", r, err)
	}
}

// TestFolderOfAnother: two daemons that were given one directory do not write over each other's state.
func TestFolderOfAnother(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	first, _ := starting(t, dir)
	if err := first.Save("node.json", registration{State: "first"}); err != nil {
		t.Fatal(err)
	}
	second, log := starting(t, dir)
	if err := second.Save("node.json", registration{State: "second"}); err != nil {
		t.Fatal(err)
	}
	second.Close()
	var r registration
	if err := first.Load("node.json", &r); err != nil || r.State != "first" ||
		log.count("in use by another process") == 0 {
		t.Errorf("got %+v, %v, told: %s", r, err, log.all.String())
	}
}

// A folder that is not needed is not made.
func TestFolderIsMadeWhenNeeded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lib/state")
	f, log := starting(t, dir)
	if err := f.Load("node.json", &registration{}); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	f.Started()
	if _, err := os.Stat(filepath.Dir(dir)); !errors.Is(err, fs.ErrNotExist) || log.all.Len() > 0 {
		t.Errorf("it is there: %v, told: %s", err, log.all.String())
	}
	if err := f.Write("term", []byte("7\n")); err != nil || mode(t, dir) != fs.ModeDir|0o700 ||
		mode(t, filepath.Dir(dir)) != fs.ModeDir|0o755 {
		t.Errorf("got %v", err)
	}
}

// TestFileOfTheUser writes a file outside of the folder, as it is found there.
func TestFileOfTheUser(t *testing.T) {
	f := newFolder(t)
	dir := t.TempDir()
	target, link := filepath.Join(dir, "target.json"), filepath.Join(dir, "link.json")
	put(t, target, "old")
	if err := errors.Join(os.Chmod(target, 0o640), os.Symlink(target, link)); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"{}", `{"a":true}`, "{}"} {
		if err := f.Write(link, []byte(content)); err != nil {
			t.Fatal(err)
		}
		if now, _ := os.ReadFile(target); string(now) != content || mode(t, target) != 0o640 ||
			mode(t, link)&fs.ModeSymlink == 0 {
			t.Errorf("the file is %q", now)
		}
	}
	if err := f.Write("/dev/null", []byte("{}")); err != nil || mode(t, "/dev/null")&fs.ModeDevice == 0 {
		t.Errorf("/dev/null: %v", err)
	}
	if _, err := f.Read("/dev/null", func([]byte) error { return errors.New("read") }); !errors.Is(err,
		fs.ErrNotExist) {
		t.Errorf("/dev/null: %v", err)
	}
}

// TestDirectoryOfTheUser: a wrong disabilities_file=/etc must not rename what others need.
func TestDirectoryOfTheUser(t *testing.T) {
	f, log := starting(t, filepath.Join(t.TempDir(), "state"))
	dir := t.TempDir()
	put(t, filepath.Join(dir, "passwd"), "root")
	if _, err := f.Read(dir, func([]byte) error { return nil }); !errors.Is(err, fs.ErrNotExist) ||
		log.count("left alone") != 1 {
		t.Errorf("got %v, told: %s", err, log.all.String())
	}
	f.Started()
	if err := f.Write(dir, []byte("{}")); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("got %v", err)
	}
	if got := contentsOf(t, dir); len(got) != 1 {
		t.Errorf("it holds %v", got)
	}
}

// TestMendedMeanwhile: who follows the advice in the log while the daemon runs has his own state again after the next start.
func TestMendedMeanwhile(t *testing.T) {
	path := filled(t, 10)
	dir := filepath.Dir(path)
	f, _ := starting(t, dir)
	if err := f.Save("node.json", registration{State: "old"}); err != nil {
		t.Fatal(err)
	}
	f.Close()
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	f, _ = starting(t, dir)
	l, _ := open(t, path, Limits{})
	if err := f.Load("node.json", &registration{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v", err)
	}
	if err := f.Save("node.json", registration{State: "new"}); err != nil {
		t.Error(err)
	}
	f.Started()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := f.Save("node.json", registration{State: "newer"}); !errors.Is(err, errOthers) {
		t.Errorf("got %v", err)
	}
	f.Close()
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	f, _ = starting(t, dir)
	l, _ = open(t, path, Limits{})
	var r registration
	if err := f.Load("node.json", &r); err != nil || r.State != "old" || len(read(t, l, nil)) != 10 {
		t.Errorf("there are now %+v, %v, and %d events", r, err, len(read(t, l, nil)))
	}
}

// TestKeep has a disk that refuses state which counts already. Once it takes it again, or with the next image of the daemon, the newest content is there.
func TestKeep(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	f, log := starting(t, dir)
	f.Started()
	expect := func(f *Folder, want string) {
		t.Helper()
		var r registration
		if err := f.Load("node.json", &r); err != nil || r.State != want {
			t.Errorf("got %+v, %v; want %s", r, err, want)
		}
	}
	put(t, dir, "a file in its place")
	f.Keep("node.json", registration{State: "first"})
	f.Keep("node.json", registration{State: "second"})
	if expect(f, "second"); f.Failed() == nil {
		t.Error("no failure is known")
	}
	f.Retry()
	f.Close()
	next := NewFolder(FolderConfig{Dir: dir, Held: f.Held(), Logger: slog.New(slog.NewTextHandler(log, nil))})
	next.Started()
	expect(next, "second")
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	next.Retry()
	if next.Close(); next.Failed() != nil || log.count("is on disk again") != 1 {
		t.Errorf("failed: %v, told: %s", next.Failed(), log.all.String())
	}
	f, _ = starting(t, dir)
	expect(f, "second")
}
