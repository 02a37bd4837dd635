package appdir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

func TestFileThatTheNextVersionHasCausesNoRefusal(t *testing.T) {
	l := newLab(t)
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	l.check(errors.Join(l.write("releases/1/app.py", "updated"), l.write("releases/1/plugin.py", "updated")))
	s := l.running()
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte("updated")))
	want := []FileSum{{Name: "app.py", Sum: sum}, {Name: "plugin.py", Sum: sum}}
	if got := s.SumWritten(t.Context()); !slices.Equal(got, want) {
		t.Errorf("got the sums %v, want %v", got, want)
	}

	s.To = 2
	l.pack(fileTree{"app.py": "updated", "plugin.py": "differs"})
	l.check(l.build(s))
	l.wantFindings(s, survey.Deploy, "1 file plugin.py")
	l.check(l.write("releases/2/app.py", "updated again"))
	l.wantFindings(s, survey.Replaced, "1 file plugin.py")

	l.check(l.write("releases/1/shop.db", database("orders")))
	if got := s.SumWritten(t.Context()); got != nil {
		t.Errorf("with a database, got the sums %v, want none", got)
	}
}

func TestOnlyUploadsAreCarriedOver(t *testing.T) {
	l := newLab(t)
	s := l.running()
	s.To = 2
	l.check(errors.Join(l.build(Switch{Dir: l.dir, To: 1}), l.build(s)))
	for _, name := range []string{"photos/a.png", "uploads/2/notes", "uploads/taken", "db.json", "app.py"} {
		l.check(l.write(path.Join(FolderOf(1), name), "old"))
	}
	l.check(l.write("releases/2/uploads/taken", "new"))
	if count, err := s.CarryOverUploads(t.Context()); count != 2 || err != nil {
		t.Errorf("CarryOverUploads = %d, %v, want 2 files", count, err)
	}
	for name, want := range map[string]string{
		"1/photos/a.png": "old", "2/photos/a.png": "old", "2/uploads/2/notes": "old", "2/uploads/taken": "new",
	} {
		if got, err := l.dir.root.ReadFile(path.Join(VersionsFolder, name)); string(got) != want {
			t.Errorf("%s has %q (%v), want %q", name, got, err, want)
		}
	}
	l.wantFindings(s, survey.Replaced, "1 changed app.py", "1 file db.json", "1 file uploads/")
}
