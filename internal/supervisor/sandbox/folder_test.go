package sandbox

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

// A user who owns the first element of a path cannot use a symbolic link to make root change the owner of
// another file.
func TestMakeFolderWithPlantedLink(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const uid = 54321
	for name, plant := range map[string]func() error{
		"hard link": func() error { return os.Link("etc/file", "web/data") },
		"symbolic link": func() error {
			return errors.Join(os.Symlink("../etc", "web/data"), os.Lchown("web/data", uid, uid))
		},
	} {
		t.Run(name, func(t *testing.T) {
			parent := t.TempDir()
			t.Chdir(parent)
			err := errors.Join(os.Mkdir("etc", 0o755), os.WriteFile("etc/file", nil, 0o600),
				makeFolder(parent, "web", uid, uid, nil), plant())
			if err != nil {
				t.Fatal(err)
			}
			if err := makeFolder(parent, "web/data", uid, uid, nil); err == nil {
				t.Error("got no error, want one")
			}
			for path, want := range map[string]uint32{"etc": 0, "etc/file": 0, "web": uid} {
				var st syscall.Stat_t
				if err := syscall.Stat(path, &st); err != nil || st.Uid != want {
					t.Errorf("owner of %s: got %d, %v; want %d", path, st.Uid, err, want)
				}
			}
		})
	}
}
