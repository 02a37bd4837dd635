package appdir

import (
	"cmp"
	"maps"
	"strings"
	"testing"
)

func TestCommandsCannotCutTheAppOffFromItsData(t *testing.T) {
	const folder = "releases/1/"
	rows, empty := database("rows"), database("")
	for _, tt := range []struct {
		// The command removes a path, which is "out" by default, and writes the tree made.
		name, command, item, removed string
		shared, made                 fileTree
		// want has the files besides shared, which must never change.
		want         fileTree
		warns, fails bool
	}{{
		name: "wiped folder", command: "prepare", item: "out/data/",
		shared: fileTree{"shared/out/data/db": rows},
		want:   fileTree{folder + "out/data": "->shared/out/data"},
	}, {
		name: "rebuilt folder", command: "prepare", item: ".next/data/", removed: ".next", warns: true,
		shared: fileTree{"shared/.next/data/db": rows},
		made:   fileTree{".next/data/db": empty, ".next/data/db-wal": "x", ".next/data/a": "A"},
		want:   fileTree{folder + ".next/data": "->shared/.next/data", "shared/.next/data/a": "A"},
	}, {
		name: "first database", command: "prepare", item: "out/db",
		made: fileTree{"out/db": rows, "out/db-wal": "x"},
		want: fileTree{folder + "out/db": "->shared/out/db", "shared/out/db": rows, "shared/out/db-wal": "x"},
	}, {
		name: "rebuilt file", command: "prepare", item: "out/a", warns: true,
		shared: fileTree{"shared/out/a": "A"}, made: fileTree{"out/a": "seed"},
		want: fileTree{folder + "out/a": "->shared/out/a"},
	}, {
		name: "installed packages", command: "prepare", item: "node_modules/", removed: "node_modules",
		shared: fileTree{"shared/node_modules/a": "old"}, made: fileTree{"node_modules/a": "new"},
		want: fileTree{folder + "node_modules/a": "new"},
	}, {
		name: "saved file", command: "prepare_once", item: "a", removed: "a",
		shared: fileTree{"shared/a": "A"}, made: fileTree{"a": "B"},
		want: fileTree{folder + "a": "B"},
	}, {
		name: "new database", command: "prepare_once", item: "db", removed: "db", warns: true, fails: true,
		shared: fileTree{"shared/db": rows}, made: fileTree{"db": empty},
		want: fileTree{folder + "db": "->unshared/1/db", "unshared/1/db": empty},
	}, {
		name: "rebuilt folder", command: "start", item: "out/data/", fails: true,
		shared: fileTree{"shared/out/data/db": rows}, made: fileTree{"out/data/db": empty},
		want: fileTree{folder + "out/data/db": empty},
	}, {
		name: "saved database", command: "start", item: "db", removed: "db",
		shared: fileTree{"shared/db": empty}, made: fileTree{"db": rows},
		want: fileTree{folder + "db": rows},
	}} {
		t.Run(tt.command+" "+tt.name, func(t *testing.T) {
			l := newLab(t)
			l.dir.Shared = []string{tt.item}
			hasWarned := false
			l.dir.Report = func(text string) { hasWarned = hasWarned || strings.HasPrefix(text, "warning") }
			for name, text := range tt.shared {
				l.check(l.write(name, text))
			}
			l.check(Switch{Dir: l.dir, To: 1}.Stage(t.Context()))
			guard := l.dir.GuardLinks(1)
			defer guard.Close()
			l.check(l.dir.removeAll(folder + cmp.Or(tt.removed, "out")))
			for name, text := range tt.made {
				l.check(l.write(folder+name, text))
			}
			var err error
			if tt.command == "start" {
				err = guard.Check(t.Context())
			} else {
				err = guard.Restore(t.Context(), tt.command == "prepare")
			}
			if (err != nil) != tt.fails || hasWarned != tt.warns {
				t.Errorf("got the error %v and a warning: %t; want %t and %t", err, hasWarned, tt.fails, tt.warns)
			}
			maps.Copy(tt.want, tt.shared)
			checkTree(t, l.dir, tt.want)
		})
	}
}
