package safepath

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

func TestOpenAs(t *testing.T) {
	const stranger = 54321
	// The paths are relative, because the stranger may not search the parents of the test's folder.
	t.Chdir(t.TempDir())
	err := errors.Join(os.Chmod(".", 0o777), os.Mkdir("closed", 0o700), os.Symlink("private", "link"))
	for name, mode := range map[string]fs.FileMode{"public": 0o644, "private": 0o600, "closed/public": 0o644} {
		err = errors.Join(err, os.WriteFile(name, nil, mode), os.Chmod(name, mode))
	}
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]error{
		"public":           nil,
		"missing":          fs.ErrNotExist,
		"private":          fs.ErrPermission,
		"link":             fs.ErrPermission,
		"closed/public":    fs.ErrPermission,
		"closed/missing":   fs.ErrPermission,
		"closed/../public": fs.ErrPermission,
	} {
		file, err := OpenAs(stranger, path)
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", path, err, want)
		}
		if err == nil {
			file.Close()
		}
	}
}
