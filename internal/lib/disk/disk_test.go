package disk

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestReplace(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	path := filepath.Join(t.TempDir(), "x")
	has := func(text string, mode os.FileMode) {
		t.Helper()
		data, err := os.ReadFile(path)
		info, _ := os.Stat(path)
		if err != nil || string(data) != text || info.Mode().Perm() != mode {
			t.Errorf("%q, %v, %v; want %q, %o", data, info, err, text, mode)
		}
	}
	if err := os.Symlink("nowhere", path+".tmp"); err != nil { // Replace must not follow a leftover link.
		t.Fatal(err)
	}
	if err := Replace(path, []byte("one"), 0o644); err != nil {
		t.Fatal(err)
	}
	has("one", 0o644)
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := Rewrite(path, []byte("two"), info); err != nil {
		t.Fatal(err)
	}
	has("two", 0o644)
	if err := os.MkdirAll(path+".tmp/full", 0o700); err != nil { // This directory blocks the temporary file.
		t.Fatal(err)
	}
	if err := Replace(path, []byte("three"), 0o600); err == nil {
		t.Error("no error")
	}
	has("two", 0o644)
	if err := Remove(filepath.Join(path, "below", "nothing")); err == nil {
		t.Error("a path through a file is no path")
	}
}
