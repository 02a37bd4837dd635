package appdir

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestNewestCopyOfSharedFileWins(t *testing.T) {
	for _, tt := range []struct {
		name, newest string
		before, want fileTree
	}{{
		name: "first save", newest: "releases/1/db",
		before: fileTree{"releases/1/db": "new", "releases/2/db": "->releases/1/db"},
		want:   fileTree{},
	}, {
		name: "stale shared file", newest: "releases/1/db",
		before: fileTree{"releases/1/db": "new", "releases/2/db": "->shared/db", "shared/db": "B", "unshared/shared/db": "A"},
		want:   fileTree{"unshared/shared/db": "A", "unshared/shared/db.2": "B"},
	}, {
		name: "shared file edited later", newest: "shared/db",
		before: fileTree{"releases/1/db": "A", "releases/2/db": "B", "shared/db": "new"},
		want:   fileTree{"unshared/1/db": "A", "unshared/2/db": "B"},
	}, {
		name: "saved by a migration", newest: "releases/2/db",
		before: fileTree{"releases/1/db": "B", "releases/2/db": "new", "shared/db": "A"},
		want:   fileTree{"unshared/1/db": "B", "unshared/shared/db": "A"},
	}} {
		t.Run(tt.name, func(t *testing.T) {
			links := replacedLinks{liveData: newTestData(t, tt.before), names: []string{"db"}}
			if err := links.dir.root.Chtimes(tt.newest, time.Time{}, time.Now().Add(time.Hour)); err != nil {
				t.Fatal(err)
			}
			if err := links.restore("releases/2", links.names); err != nil {
				t.Fatal(err)
			}
			tt.want["shared/db"] = "new"
			tt.want["releases/1/db"] = "->shared/db"
			tt.want["releases/2/db"] = "->shared/db"
			checkTree(t, links.dir, tt.want)
		})
	}
}

func TestEmptyDatabaseOverwritesNoRows(t *testing.T) {
	l := newLab(t)
	var reports []string
	l.dir.Report = func(text string) { reports = append(reports, text) }
	s := Switch{Dir: l.dir, From: Usage{Folder: FolderOf(1), Shared: []string{"db"}}}
	// The digits are the change counter. Only the last save with rows needs to be kept.
	rows, empty := database("two rows0003"), database("no rows 0001")
	for _, text := range []string{database("one row 0002"), rows, rows, empty, empty} {
		l.check(errors.Join(l.dir.removeAll("releases/1/db"), l.write("releases/1/db", text), s.CollectSaves(t.Context())))
	}
	checkTree(t, l.dir, fileTree{"releases/1/db": "->shared/db", "shared/db": empty, "unshared/shared/db": rows})
	if len(reports) != 1 || !strings.HasPrefix(reports[0], "warning") {
		t.Errorf("got the reports %q, want one warning", reports)
	}

	// A deploy keeps the stale database whatever the new one looks like.
	l.check(errors.Join(l.dir.removeAll(UnsharedFolder), l.dir.removeAll("releases/1/db"), l.write("releases/1/db", rows),
		s.Collect(t.Context(), false)))
	checkTree(t, l.dir, fileTree{"releases/1/db": "->shared/db", "shared/db": rows, "unshared/shared/db": empty})
}

func TestOnlySavesCostTheSpare(t *testing.T) {
	for _, savesAtStop := range []bool{false, true} {
		l := newLab(t)
		l.dir.Shared = []string{"db"}
		s := Switch{Dir: l.dir, From: Usage{Folder: FolderOf(1), Shared: l.dir.Shared, RestartsSingleProcess: true}}
		l.check(errors.Join(l.write("unshared/2/db", database("of a rejected version")),
			l.write("releases/1/db", database("A")), s.Collect(t.Context(), savesAtStop), l.write("shared/db", database("B"))))
		if got, err := s.Plan(t.Context()); err != nil || got.StopsApp != savesAtStop {
			t.Errorf("got %+v, %v, want StopsApp = %t", got, err, savesAtStop)
		}
	}
}
