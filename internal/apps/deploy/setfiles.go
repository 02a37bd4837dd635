package deploy

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// files holds the contents of a configuration set or of the manifest of an app, keyed by file name.
type files map[string][]byte

func (f files) sum() string { return configfiles.SumFiles(f) }

// readFiles reads the files of a set from the folder dir.
func readFiles(dir string) (files, error) { return configfiles.ReadSet(dir) }

// withSeal returns these files and a configfiles.SealFile.
func (f files) withSeal(seal []byte) files {
	sealed := files{configfiles.SealFile: seal}
	maps.Copy(sealed, f)
	return sealed
}

// write replaces the contents of dir with these files. Their order puts a seal first, so a partial copy is damaged.
func (f files) write(dir string) error {
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700); err != nil {
			return err
		}
		if err := disk.Write(filepath.Join(dir, name), f[name], 0o600, -1, -1); err != nil {
			return err
		}
	}
	return errors.Join(disk.SyncDir(dir), disk.SyncDir(filepath.Dir(dir)))
}
