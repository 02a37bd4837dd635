package state

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/state/disk"
)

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
		movedTo := fmt.Sprintf("%s.damaged-%s", path, stamp)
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
