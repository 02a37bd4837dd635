package appdir

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestFilesOutsideTheDataAreFound(t *testing.T) {
	l, volume := newLab(t), newLab(t)
	top, far := resolve(l.dir.Path)+"/", resolve(volume.dir.Path)+"/"
	l.dir.App.Disposable = []string{"/data/index", "/backups/"}
	l.dir.App.StateDirectories = []config.StateDirectory{{Name: "state"}}
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	for _, name := range []string{"top.db", "var/db", "backups/db", "shared/data/db", "unshared/1/db", ".supvisors-work/db"} {
		l.check(l.write(name, database("")))
	}
	for _, name := range []string{"file", "folder/deep/db", "index/db", "state/db", "of-state"} {
		l.check(volume.write(name, database("")))
	}
	l.check(l.write(heldFolder+"/shared/data/db", database("")))
	l.check(volume.write("films/a", "upload"))
	l.check(volume.write("wal/0001", "rows"))
	l.check(l.write(".safe-modes", ""))
	l.check(l.write("releases/1/media/a", "upload"))
	for name, target := range map[string]string{
		"file": far + "file", "folder": far + "folder", "films": far + "films", "pg_wal": far + "wal",
		"index": far + "index", "inside": "db", "state": far + "state/db", "shipped": top + "releases/1/geo",
		"loop": "loop", "broken": "missing",
	} {
		l.check(os.Symlink(target, filepath.Join(top, "shared/data", name)))
	}
	l.check(os.Symlink("../of-state", far+"state/link"))
	l.check(os.Symlink("..", far+"folder/deep/up"))
	// The app cannot write to the top of this volume, unless the test runs as root.
	l.check(os.Chmod(far+"folder", 0o555))
	t.Cleanup(func() { os.Chmod(far+"folder", 0o755) })

	s := Switch{Dir: l.dir, From: Usage{Folder: FolderOf(1)}}
	got, err := s.FindOutside(t.Context(), far)
	l.check(err)
	want := Outside{
		Databases: []string{far + "file", far + "folder/deep/db", far + "wal", far + "of-state", top + "top.db", top + "var/db"},
		Others:    []string{far + "films"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("FindOutside = %q, want %q", got, want)
	}
	others, err := s.FindWrittenOthers(t.Context())
	if want := []string{l.dir.Path + "/releases/1/media"}; err != nil || !reflect.DeepEqual(others, want) {
		t.Errorf("FindWrittenOthers = %q, %v, want %q", others, err, want)
	}
}
