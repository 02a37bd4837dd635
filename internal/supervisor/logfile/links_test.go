package logfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// plantLink makes path a link of another user to a private file.
func plantLink(t *testing.T, path string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	private := filepath.Join(t.TempDir(), "private")
	err := errors.Join(os.WriteFile(private, []byte("secret\n"), 0o600), os.Symlink(private, path),
		os.Lchown(path, 54321, 54321))
	if err != nil {
		t.Fatal(err)
	}
}

func TestPlantedLinkIsRefused(t *testing.T) {
	for name, open := range map[string]func(path string) error{
		"New":         func(path string) error { _, err := New(path, 0, 0); return err },
		"Read":        func(path string) error { _, err := Read(path, 0, 0); return err },
		"Open":        func(path string) error { _, err := Open(path, 10); return err },
		"OpenAt":      func(path string) error { _, err := OpenAt(path, Position{}, time.Time{}); return err },
		"OpenHistory": func(path string) error { _, err := OpenHistory(path); return err },
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "log")
			plantLink(t, path)
			if err := open(path); safepath.AsRefused(err) == nil {
				t.Errorf("got error %v, want a refusal", err)
			}
		})
	}
}

func TestPlantedLinkIsNoOldFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	plantLink(t, path+".1")
	plantLink(t, path+".2.gz")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	h, err := OpenHistory(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := len(h.Files()); got != 1 {
		t.Errorf("got %d files, want only the log itself", got)
	}
}

func TestHeldOutputIsBounded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	w, err := New(path, 0, 0)
	if err = errors.Join(err, os.Remove(path)); err != nil {
		t.Fatal(err)
	}
	plantLink(t, path)
	if _, err := w.Write(make([]byte, maxHeld)); !errors.Is(err, ErrHeld) {
		t.Errorf("up to the limit: got %v, want %v", err, ErrHeld)
	}
	if n, err := w.Write([]byte("x")); n != 0 || errors.Is(err, ErrHeld) {
		t.Errorf("past the limit: got %d, %v; want 0 and a plain refusal", n, err)
	}
	if err := errors.Join(os.Remove(path), w.Close()); err != nil {
		t.Fatal(err)
	}
	if data, err := os.ReadFile(path); len(data) != maxHeld {
		t.Errorf("got %d bytes, %v; want %d", len(data), err, maxHeld)
	}
}
