package eventlog

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/state"
)

// registration is the content of a sample state file.
type registration struct {
	State string `json:"state"`
}

// startingFolder returns the state folder of a starting daemon.
func startingFolder(t testing.TB, dir string) *state.Folder {
	t.Helper()
	f := state.NewFolder(state.FolderConfig{Dir: dir, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(f.Close)
	return f
}

// TestMendedMeanwhile checks that fixing the directory while the daemon runs, as the log advises, brings back
// the original state at the next start.
func TestMendedMeanwhile(t *testing.T) {
	path := filled(t, 10)
	dir := filepath.Dir(path)
	f := startingFolder(t, dir)
	if err := f.Save("node.json", registration{State: "old"}); err != nil {
		t.Fatal(err)
	}
	f.Close()
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	f = startingFolder(t, dir)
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
	if err := f.Save("node.json", registration{State: "newer"}); !errors.Is(err, state.ErrUntrusted) {
		t.Errorf("got %v", err)
	}
	f.Close()
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	f = startingFolder(t, dir)
	l, _ = open(t, path, Limits{})
	var r registration
	if err := f.Load("node.json", &r); err != nil || r.State != "old" || len(read(t, l, nil)) != 10 {
		t.Errorf("there are now %+v, %v, and %d events", r, err, len(read(t, l, nil)))
	}
}

func put(t testing.TB, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func mode(t testing.TB, path string) fs.FileMode {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode()
}
