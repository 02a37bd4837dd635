package deploy

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// files holds the contents of a configuration set or of the manifest of an app, keyed by file name.
type files map[string][]byte

// sum returns the checksum that `sha256sum * | sha256sum` prints for the files.
func (f files) sum() string {
	all := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(f)) {
		fmt.Fprintf(all, "%x  %s\n", sha256.Sum256(f[name]), name)
	}
	return hex.EncodeToString(all.Sum(nil))
}

// readFiles reads the files of a set from the folder dir.
func readFiles(dir string) (files, error) {
	paths, err := config.Set{Dir: dir}.Files("")
	all := files{}
	for _, path := range paths {
		all[filepath.Base(path)], err = os.ReadFile(path)
		if err != nil {
			break
		}
	}
	return all, err
}

// write replaces the contents of dir with these files.
func (f files) write(dir string) error {
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	for name, data := range f {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700); err != nil {
			return err
		}
		if err := disk.Write(filepath.Join(dir, name), data, 0o600, -1, -1); err != nil {
			return err
		}
	}
	return errors.Join(disk.SyncDir(dir), disk.SyncDir(filepath.Dir(dir)))
}
