package appdir

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestOnlyMarkedPathsGetSafeModes(t *testing.T) {
	for isNew, want := range map[bool]fs.FileMode{false: 0o644, true: 0o640} {
		dir, err := Open(config.Release{Path: t.TempDir(), UID: -1, GID: -1}, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { dir.Close() })
		dir.App = new(config.App)
		const file = sharedFolder + "/.env"
		err = errors.Join(dir.makeFolder(sharedFolder), dir.root.WriteFile(file, nil, 0o644),
			dir.root.Chmod(file, 0o644))
		if isNew {
			err = errors.Join(err, dir.EnableSafeModes())
		}
		err = errors.Join(err, dir.AdmitUsers())
		info, statErr := dir.root.Stat(file)
		if err := errors.Join(err, statErr); err != nil {
			t.Fatal(err)
		}
		if info.Mode() != want {
			t.Errorf("new path: %t: got the mode %v, want %v", isNew, info.Mode(), want)
		}
	}
}
