package archive

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestPackModes(t *testing.T) {
	dir := t.TempDir()
	contents := map[string]string{"script": "#!/bin/sh\n", "binary": "\x7fELF\x02", "text": "# note", "empty": ""}
	for name, content := range contents {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for hasModes, want := range map[bool]map[string]fs.FileMode{
		true:  {"script": 0o600, "binary": 0o600, "text": 0o600, "empty": 0o600},
		false: {"script": 0o755, "binary": 0o755, "text": 0o644, "empty": 0o644},
	} {
		folder, err := ScanFolder(t.Context(), dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		folder.hasModes = hasModes
		var packed bytes.Buffer
		if err := folder.Pack(&packed); err != nil {
			t.Fatal(err)
		}
		plain, _ := gzip.NewReader(&packed)
		got := map[string]fs.FileMode{}
		err = readTar(plain, func(e entry) error {
			content, err := io.ReadAll(e.content)
			if e.mode.IsRegular() && string(content) == contents[e.name] {
				got[e.name] = e.mode
			}
			return err
		})
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("hasModes=%v: got the intact files %v and error %v, want %v", hasModes, got, err, want)
		}
	}
}

func TestScanFolderRefuses(t *testing.T) {
	for want, create := range map[string]func(path string) error{
		"FIFOs":      func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"../outside": func(path string) error { return os.Symlink("../outside", path) },
		"/absolute":  func(path string) error { return os.Symlink("/absolute", path) },
		"setuid": func(path string) error {
			return errors.Join(os.WriteFile(path, nil, 0o600), os.Chmod(path, 0o700|fs.ModeSetuid))
		},
	} {
		dir := t.TempDir()
		if err := create(filepath.Join(dir, "odd")); err != nil {
			t.Fatal(err)
		}
		if _, err := ScanFolder(t.Context(), dir, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
		if _, err := ScanFolder(t.Context(), dir, func(name string, _ bool) bool { return name == "odd" }); err != nil {
			t.Errorf("an excluded file was refused: %v", err)
		}
	}
}
