package state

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

// starting returns a Folder as a starting daemon has it, and its captured log output.
func starting(t testing.TB, dir string) (*Folder, *logCapture) {
	t.Helper()
	log := &logCapture{}
	f := NewFolder(FolderConfig{Dir: dir, Logger: slog.New(slog.NewTextHandler(log, nil))})
	t.Cleanup(f.Close)
	return f, log
}

// TestDamageIsMended corrupts a file as a power failure, a full disk or a bad block would, and checks that the
// last saved content is recovered.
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
	// The last two bytes are the closing brace and the newline.
	for n := range len(sound) - 2 {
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
		if log.count("level=ERROR") != 1 || log.count("its backup copy is used") != 1 || log.count("node.json.damaged-") != 1 {
			t.Errorf("told: %s", log.all.String())
		}
		if now, _ := os.ReadFile(f.Path("node.json")); string(now) != string(sound) {
			t.Errorf("the file is now %q", now)
		}
		f.Close()
	}
	// Damage both the file and its second copy.
	put(t, f.Path("node.json"), "")
	put(t, f.copyPath("node.json"), "")
	f, log := starting(t, dir)
	if err := f.Load("node.json", &registration{}); !errors.Is(err, fs.ErrNotExist) ||
		log.count("its contents are lost") != 1 {
		t.Errorf("got %v, told: %s", err, log.all.String())
	}
}

// TestRemovedFileStaysAway checks that a deleted file is not restored from its copy.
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

// TestHeld checks a failing disk: saves during startup are kept in memory, later saves return the error, and
// Close retries.
func TestHeld(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	f, log := starting(t, dir)
	put(t, dir, "a file in its place")
	for _, state := range []string{"early", "late"} {
		if err := f.Save("node.json", registration{State: state}); err != nil {
			t.Fatal(err)
		}
	}
	if f.Failed() == nil || log.count("level=") != 1 || log.count("no state is saved") != 1 {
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

// TestFolderOfAnother checks that two daemons with the same state directory do not overwrite each other's
// state.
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

// TestFolderIsMadeWhenNeeded checks that the directory is not created before it is needed.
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

// TestFileOfTheUser checks that writing a file outside the folder preserves how the user has set it up.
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

// TestDirectoryOfTheUser checks that a mistake such as disabilities_file=/etc does not rename the directory.
func TestDirectoryOfTheUser(t *testing.T) {
	f, log := starting(t, filepath.Join(t.TempDir(), "state"))
	dir := t.TempDir()
	put(t, filepath.Join(dir, "passwd"), "root")
	if _, err := f.Read(dir, func([]byte) error { return nil }); !errors.Is(err, fs.ErrNotExist) ||
		log.count("left unchanged") != 1 {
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

// TestKeep checks that content from a failed Keep is written once the disk recovers, also after an upgrade of
// the daemon.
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
	next := NewFolder(FolderConfig{Dir: dir, Unwritten: f.Unwritten(), Logger: slog.New(slog.NewTextHandler(log, nil))})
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
