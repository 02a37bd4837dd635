package appdir

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestBuildCannotWipeASharedDatabase(t *testing.T) {
	const db, log, other, aside = "shared/out/sub/db", "shared/out/sub/db-wal", "shared/out/a", "unshared/shared/out/sub/db"
	rows := database("rows")
	for _, tt := range []struct {
		name, script string
		disposable   []string
		want         fileTree
		fails        bool
	}{
		{name: "harmless", script: "true", want: fileTree{db: rows, log: "x", other: "A"}},
		{name: "wipe", script: "rm -r out/*; printf B >out/a", fails: true, want: fileTree{db: rows, log: "x", other: "B"}},
		{name: "disposable", script: "rm -r out/*", disposable: []string{"db"}, want: fileTree{}},
		{name: "stale log", script: "touch -t 203701010000 out/sub/db; rm -r out/*", fails: true, want: fileTree{db: rows}},
		{
			name: "new database", script: "rm -r out/*; mkdir out/sub; printf new >out/sub/db", fails: true,
			want: fileTree{db: "new", aside: rows, aside + "-wal": "x"},
		},
		{name: "deleted by the app", script: "rm -r out/sub", want: fileTree{other: "A", aside: rows, aside + "-wal": "x"}},
		{name: "saved by the app", script: "sed -i s/rows/more/g out/sub/db", want: fileTree{db: database("more"), log: "x", other: "A"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t)
			l.dir.Shared, l.dir.App.Disposable = []string{"out/"}, tt.disposable
			for name, text := range (fileTree{db: rows, log: "x", other: "A"}) {
				l.check(l.write(name, text))
			}
			l.check(Switch{Dir: l.dir, To: 1}.Stage(t.Context()))
			links := l.dir.GuardLinks(1)
			defer links.Close()
			guard := links.GuardContents(t.Context())
			build := exec.Command("sh", "-ec", tt.script)
			build.Dir = filepath.Join(l.dir.Path, FolderOf(1))
			l.check(build.Run())
			if err := guard.Release(t.Context()); (err != nil) != tt.fails {
				t.Errorf("got the error %v, want one: %t", err, tt.fails)
			}
			tt.want["releases/1/out"] = "->shared/out"
			checkTree(t, l.dir, tt.want)
		})
	}
}

func TestRotatedBackupIsNoWipe(t *testing.T) {
	l := newLab(t)
	l.dir.Shared = []string{"out/"}
	l.check(l.write("shared/out/1.db", database("old")))
	l.check(Switch{Dir: l.dir, To: 1}.Stage(t.Context()))
	links := l.dir.GuardLinks(1)
	defer links.Close()
	guard := links.GuardContents(t.Context())
	l.check(l.write("shared/out/2.db", database("new")))
	l.check(l.dir.removeAll("shared/out/1.db"))
	l.check(guard.Release(t.Context()))
	checkTree(t, l.dir, fileTree{
		"releases/1/out": "->shared/out", "shared/out/2.db": database("new"), "unshared/shared/out/1.db": database("old"),
	})
}
