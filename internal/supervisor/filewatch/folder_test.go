package filewatch

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// A link to a folder changes when it leads to another folder, and not with the content of the folder.
func TestLinkToFolder(t *testing.T) {
	t.Parallel()
	w := New(slog.New(slog.DiscardHandler))
	defer w.Close()
	f := &folder{t: t, path: t.TempDir(), told: make(chan string, 10)}
	release := func(name string) {
		t.Helper()
		next := filepath.Join(f.path, "next")
		err := errors.Join(os.Mkdir(filepath.Join(f.path, name), 0o755), os.Symlink(name, next),
			os.Rename(next, filepath.Join(f.path, "current")))
		if err != nil {
			t.Fatal(err)
		}
	}
	release("1")
	// A false report of "current" would arrive first.
	patterns := []string{filepath.Join(f.path, "current"), filepath.Join(f.path, "z*")}
	if _, err := watchSince(w, nil, patterns, func(path string) { f.told <- path }); err != nil {
		t.Fatal(err)
	}
	f.write("1/file", "new")
	if err := os.Mkdir(filepath.Join(f.path, "z-folder"), 0o755); err != nil {
		t.Fatal(err)
	}
	f.write("z-mark", "new")
	f.wants("z-mark")
	release("2")
	f.wants("current")
}
