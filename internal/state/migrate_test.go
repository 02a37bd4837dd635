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

// layout creates files and directories below dir. A name that ends in / is a directory.
func layout(t testing.TB, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, "/") {
			if err := os.MkdirAll(path, 0o700); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// contentsOf returns the files below a directory.
func contentsOf(t testing.TB, dir string) map[string]string {
	t.Helper()
	found := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			var data []byte
			data, err = os.ReadFile(path)
			name, _ := filepath.Rel(dir, path)
			found[name] = string(data)
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		t.Fatal(err)
	}
	return found
}

func TestTakenAlong(t *testing.T) {
	old := map[string]string{"keys.json": "keys", "trust/ops.pem": "pem", "events.db": "events"}
	for _, c := range []struct {
		name string
		// before is the initial content of the new directory. Nil means that it does not exist.
		before map[string]string
		harm   func(t *testing.T, dir string)
		taken  bool
		// stays is true if the Folder should keep using the former directory.
		stays bool
		says  string
	}{
		{name: "no directory", taken: true},
		{name: "an empty one", before: map[string]string{"./": ""}, taken: true},
		{name: "a new volume", before: map[string]string{"lost+found/": ""}, taken: true},
		{
			name:   "a copy that was cut",
			before: map[string]string{migrationMarker: "x", "keys.json": "ke", "half/of/it": "x"},
			taken:  true,
		},
		{name: "a newer one", before: map[string]string{"keys.json": "newer"}, says: "directory is ignored"},
		{
			name:  "no place",
			harm:  func(t *testing.T, dir string) { put(t, filepath.Join(dir, "new"), "") },
			stays: true,
			says:  "cannot move the state to the new directory, so the former directory stays in use",
		},
		{name: "in use", harm: func(t *testing.T, dir string) {
			file, err := os.Open(filepath.Join(dir, "old/events.db"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { file.Close() })
			if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX); err != nil {
				t.Fatal(err)
			}
		}, stays: true, says: "in use by another process"},
		{name: "of others", harm: func(t *testing.T, dir string) {
			if err := os.Chmod(filepath.Join(dir, "old"), 0o777); err != nil {
				t.Fatal(err)
			}
		}, says: "is writable by other users"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, log := t.TempDir(), &logCapture{}
			cfg := FolderConfig{
				Dir:        filepath.Join(dir, "new/state"),
				FormerDirs: []string{filepath.Join(dir, "none"), filepath.Join(dir, "old")},
				Logger:     slog.New(slog.NewTextHandler(log, nil)),
			}
			layout(t, cfg.FormerDirs[1], old)
			if c.before != nil {
				layout(t, cfg.Dir, c.before)
			}
			if c.harm != nil {
				c.harm(t, dir)
			}
			want := cfg.FormerDirs[1]
			if c.before["keys.json"] == "newer" {
				want = cfg.Dir
			}
			if got := cfg.CurrentDir(); got != want {
				t.Errorf("it is at %s, want %s", got, want)
			}
			// Open the folder twice, as if the first start had failed.
			for range 2 {
				f := NewFolder(cfg)
				if c.taken {
					if got := contentsOf(t, cfg.Dir); got["keys.json"] != "keys" || got["trust/ops.pem"] != "pem" ||
						got["events.db"] != "events" || len(got) != 4 {
						t.Errorf("taken are %v", got)
					}
				}
				if (f.Path("") == cfg.FormerDirs[1]) != c.stays {
					t.Errorf("it works in %s", f.Path(""))
				}
				if got := contentsOf(t, cfg.FormerDirs[1]); len(got) != len(old) {
					t.Errorf("the former place has %v", got)
				}
				f.Close()
			}
			f := NewFolder(cfg)
			f.Started()
			defer f.Close()
			if got := contentsOf(t, cfg.FormerDirs[1]); (len(got) == 0) != c.taken {
				t.Errorf("the former place has %v", got)
			}
			if got := contentsOf(t, cfg.Dir); c.taken && (len(got) != 3 || cfg.CurrentDir() != cfg.Dir) {
				t.Errorf("in the end there are %v", got)
			}
			if c.says != "" && log.count(c.says) == 0 || c.says == "" && log.count("level=INFO") != 1 {
				t.Errorf("told: %s", log.all.String())
			}
		})
	}
}

// TestPlacesWithinEachOther covers nested old and new directories, as when state_dir=/var/lib/supvisors is set
// and the state was below that path.
func TestPlacesWithinEachOther(t *testing.T) {
	for _, c := range []struct{ dir, former, now string }{
		{"lib", "lib/radar/supervisord.state", "lib"},
		// Migrating here would delete the new directory together with the former one.
		{"lib/new", "lib", "lib"},
	} {
		dir := t.TempDir()
		cfg := FolderConfig{
			Dir:        filepath.Join(dir, c.dir),
			FormerDirs: []string{filepath.Join(dir, c.former)},
			Logger:     slog.New(slog.DiscardHandler),
		}
		layout(t, cfg.FormerDirs[0], map[string]string{"keys.json": "keys", "trust/ops.pem": "pem"})
		for range 2 {
			f := NewFolder(cfg)
			f.Started()
			f.Close()
			if got := contentsOf(t, filepath.Join(dir, c.now)); len(got) != 2 || got["keys.json"] != "keys" ||
				got["trust/ops.pem"] != "pem" {
				t.Errorf("%s: %v", c.dir, got)
			}
		}
	}
}

func TestMigrationKeepsLateWritesOfPrograms(t *testing.T) {
	dir := t.TempDir()
	former := filepath.Join(dir, "old")
	layout(t, former, map[string]string{"keys.json": "keys", "lib/shop/db": "early"})
	f := NewFolder(FolderConfig{
		Dir:        filepath.Join(dir, "new"),
		FormerDirs: []string{former},
		Logger:     slog.New(slog.DiscardHandler),
	})
	defer f.Close()
	layout(t, former, map[string]string{"lib/shop/db": "late"})
	f.Started()
	kept, _ := filepath.Glob(former + "*")
	if len(kept) != 1 || kept[0] == former || contentsOf(t, kept[0])["lib/shop/db"] != "late" {
		t.Errorf("the late write was not set aside: %v", contentsOf(t, dir))
	}
}
