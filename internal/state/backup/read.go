package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/state/backupfile"
)

// maxManifest bounds the manifest of a backup, in bytes.
const maxManifest = 16 << 20

// extract unpacks the state files of an archive into the empty directory to, and verifies all checksums. It
// does not sync the directories.
func extract(from io.Reader, to string) (m Manifest, err error) {
	err = backupfile.Walk(from, func(path string, content io.Reader) (err error) {
		switch name, isState := strings.CutPrefix(path, "state/"); {
		case path == backupfile.ManifestName:
			m, err = readManifest(content)
		case isState && !filepath.IsLocal(name):
			err = fmt.Errorf("%w: %q leads out of the state folder", backupfile.ErrNotBackup, path)
		case isState:
			err = writeFile(filepath.Join(to, name), content)
		}
		return err
	})
	return m, err
}

func readManifest(from io.Reader) (m Manifest, err error) {
	data, err := io.ReadAll(io.LimitReader(from, maxManifest))
	switch {
	case err != nil:
		return m, backupfile.ErrTruncated
	case json.Unmarshal(data, &m) != nil || m.Format < 1:
		return m, backupfile.ErrNotBackup
	case m.Format > format:
		return m,
			fmt.Errorf("its format %d comes from a later release (%s), and this release reads up to %d: "+
				"restore it with that release", m.Format, m.Version, format)
	}
	return m, nil
}

// writeFile extracts one state file. It returns backupfile.ErrTruncated if the archive cannot be read or contains the file
// twice.
func writeFile(path string, from io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return backupfile.ErrTruncated
	}
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	var disk *fs.PathError
	if err != nil && !errors.As(err, &disk) {
		err = backupfile.ErrTruncated
	}
	return errors.Join(err, to.Sync(), to.Close())
}
