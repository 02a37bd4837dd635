package eventlog

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/state/disk"
)

// replaceFile makes data the content of a file that only its owner may read.
func replaceFile(path string, data []byte) error {
	if info, err := os.Lstat(path); err == nil && info.IsDir() { // nothing can be renamed to it
		_, _ = moveAside(path) // the error is that of the rename
	}
	return disk.Replace(path, data, 0o600)
}

// moveAside renames a damaged file to one of its own that says when it was found, and returns that name.
func moveAside(path string) (string, error) {
	stamp := time.Now().UTC().Format("20060102T150405Z")
	for n := 0; ; n++ {
		kept := fmt.Sprintf("%s.damaged-%s", path, stamp)
		if n > 0 {
			kept = fmt.Sprintf("%s.%d", kept, n)
		}
		if _, err := os.Lstat(kept); err == nil {
			continue
		}
		if err := os.Rename(path, kept); err != nil {
			return "", err
		}
		return kept, disk.SyncDir(filepath.Dir(path))
	}
}
