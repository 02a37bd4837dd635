package state

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// damagedMark follows the original name of a file that was moved aside.
const damagedMark = ".damaged-"

// ReplaceFile atomically replaces the file at path with data. Only the owner may read the new file.
func ReplaceFile(path string, data []byte) error {
	// A file cannot be renamed over a directory, so move the directory away first.
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		// If this fails, the rename in disk.Replace reports the error.
		_, _ = MoveAside(path)
	}
	return disk.Replace(path, data, 0o600)
}

// MoveAside renames a damaged file to a unique name that contains the current time, and returns the new path.
func MoveAside(path string) (string, error) {
	stamp := time.Now().UTC().Format("20060102T150405Z")
	for n := 0; ; n++ {
		movedTo := path + damagedMark + stamp
		if n > 0 {
			movedTo = fmt.Sprintf("%s.%d", movedTo, n)
		}
		if _, err := os.Lstat(movedTo); err == nil {
			continue
		}
		if err := os.Rename(path, movedTo); err != nil {
			return "", err
		}
		return movedTo, disk.SyncDir(filepath.Dir(path))
	}
}

// FindMovedAside returns the path to which MoveAside has last renamed a file, or "" if there is no such file.
func FindMovedAside(path string) string {
	entries, _ := os.ReadDir(filepath.Dir(path)) // A missing folder has no such file.
	for _, entry := range slices.Backward(entries) {
		if strings.HasPrefix(entry.Name(), filepath.Base(path)+damagedMark) {
			return filepath.Join(filepath.Dir(path), entry.Name())
		}
	}
	return ""
}

// RemoveDamaged deletes the damaged versions of a state file that were last written before the given time.
func (f *Folder) RemoveDamaged(name string, before time.Time) error {
	entries, err := os.ReadDir(f.dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.IsDir() || !strings.HasPrefix(entry.Name(), name+damagedMark) {
			continue
		}
		info, err := entry.Info()
		if err == nil && info.ModTime().Before(before) {
			err = disk.Remove(f.Path(entry.Name()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
