package appdir

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
)

func TestWrittenFilesAreReportedAndOutliveTheirVersion(t *testing.T) {
	for _, tt := range []struct {
		name            string
		disposable      []string
		isOfOlderDaemon bool
		// built names one more file that the prepare command writes.
		built string
		// The app writes both trees. The removal of the version must keep only the first.
		kept, lost fileTree
		want       []string
	}{{
		name: "caches, logs and templates",
		lost: fileTree{"a/__pycache__/x": "x", "log/x": "x", "x.log": "x", "tmp/db": database(""), "site.conf": "x"},
	}, {
		name: "databases among build results and logs", disposable: []string{"/logs/index"},
		kept: fileTree{
			".next/standalone/db": database("A"), ".next/standalone/db-wal": "rows", "logs/audit": database("B"),
			"node_modules/.prisma/db": database("C"),
		},
		lost: fileTree{
			".next/cache/db": database(""), ".next/standalone/.next/cache/db": database(""), ".next/server/a.html": "x",
			"node_modules/.cache/db": database(""), "celerybeat-schedule": database(""), "logs/index": database(""),
		},
		want: []string{"1 sqlite .next/standalone/db", "1 sqlite logs/audit", "1 sqlite node_modules/.prisma/db"},
	}, {
		name: "locks",
		kept: fileTree{"%%setup.lock": "x", "install/done.lock": "x", "public/installed.lock": "x"},
		lost: fileTree{"scheduler.lock": "x", "tmp/install.lock": "x"},
		want: []string{"1 file %%setup.lock", "1 file install/", "1 file public/installed.lock"},
	}, {
		name: "uploads beside samples and beside code", built: "site/images/samples/a.png",
		kept: fileTree{"site/images/b.png": "B", "public/c.png": "C"},
		want: []string{"1 file public/c.png", "1 file site/images/"},
	}, {
		name: "uploads",
		kept: fileTree{"media/2026/a": "A", "media/b": "B", "public/uploads/c": "C", "app.py": "edit"},
		want: []string{"1 changed app.py", "2 file media/", "1 file public/uploads/"},
	}, {
		name: "uploads of a standalone Next.js server", disposable: []string{"/admin/.next/"},
		built: ".next/standalone/server.js",
		kept:  fileTree{".next/standalone/uploads/a": "A"},
		lost:  fileTree{".next/standalone/.next/server/a.html": "x", "admin/.next/standalone/a": "x"},
		want:  []string{"1 file .next/standalone/uploads/"},
	}, {
		name: "database with companions",
		kept: fileTree{"a/store": database("A"), "a/store-wal": "rows", "a/store-shm": "index"},
		want: []string{"1 sqlite a/store"},
	}, {
		name: "shipped database that is only read",
		lost: fileTree{"geo-wal": "", "geo-shm": "index"},
	}, {
		name: "shipped database with another journal mode",
		lost: fileTree{"geo": strings.Replace(shippedFiles["geo"], "    ", "\x10\x00\x02\x02", 1)},
	}, {
		name: "shipped database with other rows",
		kept: fileTree{"geo": database("rivers")},
		want: []string{"1 sqlite geo"},
	}, {
		name: "shipped database with rows in its log",
		kept: fileTree{"geo": shippedFiles["geo"], "geo-wal": "rows"},
		want: []string{"1 sqlite geo"},
	}, {
		name: "own patterns", disposable: []string{"/index", "!tmp/db", "!log/"},
		kept: fileTree{"tmp/db": database("A"), "tmp/db-wal": "rows", "log/x": "x"},
		lost: fileTree{"index": database("B"), "index-wal": "rows", "tmp/x": "x"},
		want: []string{"1 file log/", "1 sqlite tmp/db"},
	}, {
		name: "version of an older daemon", isOfOlderDaemon: true,
		kept: fileTree{"store": database("A"), "store-journal": "rows"},
		lost: fileTree{"media/a": "A"},
		want: []string{"1 sqlite store"},
	}} {
		t.Run(tt.name, func(t *testing.T) {
			const folder = "releases/1"
			l := newLab(t)
			l.dir.TemplateTargets = []string{path.Join(l.dir.Path, folder, "site.conf")}
			l.check(l.build(Switch{Dir: l.dir, To: 1}))
			if tt.built != "" {
				l.check(l.write(path.Join(folder, tt.built), "built"))
				l.check(l.dir.Seal(t.Context(), 1))
			}
			if tt.isOfOlderDaemon {
				l.check(l.dir.Records.removeBaseline(folder))
			}
			remaining := fileTree{}
			for name, text := range tt.kept {
				remaining["unshared/1/"+name] = text
				if text != shippedFiles[name] {
					l.check(l.write(path.Join(folder, name), text))
				}
			}
			for name, text := range tt.lost {
				l.check(l.write(path.Join(folder, name), text))
			}
			l.dir.App.Disposable = tt.disposable
			l.wantFindings(l.running(), survey.Deploy, tt.want...)
			l.check(l.dir.RemoveVersion(t.Context(), folder))
			checkTree(t, l.dir, remaining)
			if len(remaining) == 0 && l.dir.Exists(UnsharedFolder) {
				t.Errorf("%s exists without a reason", UnsharedFolder)
			}
		})
	}
}

func TestUploadsOutliveVersionOfOlderDaemon(t *testing.T) {
	l := newLab(t)
	l.check(errors.Join(l.build(Switch{Dir: l.dir, To: 1}), l.dir.Records.removeBaseline(FolderOf(1))))
	configuration := l.dir.Records.path("1")
	l.check(errors.Join(os.Mkdir(configuration, 0o700), os.Chtimes(configuration, l.clock, l.clock)))
	l.check(errors.Join(l.write("releases/1/media/a", "A"), l.dir.RemoveVersion(t.Context(), FolderOf(1))))
	checkTree(t, l.dir, fileTree{"unshared/1/media/a": "A"})
}

func TestFolderReturnsAfterRebuild(t *testing.T) {
	for _, isOfOlderDaemon := range []bool{false, true} {
		l, folder := newLab(t), FolderOf(1)
		l.check(l.build(Switch{Dir: l.dir, To: 1}))
		want := fileTree{}
		if isOfOlderDaemon {
			l.check(errors.Join(l.dir.Records.removeBaseline(folder), os.Mkdir(l.dir.Records.path("1"), 0o700)))
		} else {
			l.check(l.write("releases/1/media/a", "A"))
			want["unshared/1/media/a"] = "A"
		}
		l.check(l.dir.rename(VersionsFolder, "unmounted"))
		again := l.dir
		again.IsRebuilding = true
		for range 2 {
			l.check(errors.Join(l.build(Switch{Dir: again, To: 1}), again.RemoveFolder(t.Context(), folder)))
		}
		l.check(errors.Join(l.dir.removeAll(VersionsFolder), l.dir.rename("unmounted", VersionsFolder)))
		l.check(l.dir.RemoveVersion(t.Context(), folder))
		checkTree(t, l.dir, want)
	}
}

func TestFolderReturnsDuringRebuild(t *testing.T) {
	l := newLab(t)
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	l.check(l.write("releases/1/media/a", "A"))
	l.check(l.dir.Records.MarkIncomplete(1))
	afterReboot := time.Now().Add(time.Minute)
	l.check(os.Chtimes(l.dir.Records.path("1"+incompleteSuffix), afterReboot, afterReboot))
	l.check(l.dir.RemoveVersion(t.Context(), FolderOf(1)))
	checkTree(t, l.dir, fileTree{"unshared/1/media/a": "A"})
}

func TestAdviceCoversAllData(t *testing.T) {
	l := newLab(t)
	l.dir.Shared = []string{"old/"}
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	for name, text := range (fileTree{"db": database(""), "old/db": database(""), "a": "", "b": "", "media/c": ""}) {
		l.check(l.write("releases/1/"+name, text))
	}
	l.dir.Shared = nil
	got := l.refusals(l.running(), survey.Deploy)
	for _, want := range []string{"set shared=a,b,db,media/ in", "set shared=old/ in", "disposable=/old/db if"} {
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got the refusals %q, want %q", got, want)
		}
	}
}

func TestAdviceNamesDataFolderDespiteSeeds(t *testing.T) {
	for _, tt := range []struct{ prepared, written, want string }{
		{"data/pages/wiki/welcome.txt", "data/pages/start.txt", "data/"},
		{"data/users/index.html", "data/users/admin/config.php", "data/"},
		{"public/uploads/sample.png", "public/uploads/a.png", "public/uploads/"},
		{"data/models.py", "data/pages/start.txt", "data/pages/"},
		{"public/index.html", "public/a.png", "public/a.png"},
	} {
		unsharable := folderSet{}
		unsharable.addParents(findSeededFolder(tt.prepared))
		if got := unsharable.widestOutside(tt.written); got != tt.want {
			t.Errorf("beside %s, the advice for %s is %s, want %s", tt.prepared, tt.written, got, tt.want)
		}
	}
}

func TestDroppedStateDirectoryWithDatabaseIsRefused(t *testing.T) {
	l := newLab(t)
	l.check(errors.Join(l.write("kept/db", database("")), l.write("dropped/db", database("")), l.write("plain/a", "A")))
	used := []config.StateDirectory{{Name: "kept"}, {Name: "dropped"}, {Name: "plain"}}
	l.dir.App.StateDirectories, l.dir.App.WrittenFiles = used[:1], config.WarnOfWritten
	from := Usage{App: &config.App{StateDirectories: used}, StateParent: l.dir.Path}
	got := l.refusals(Switch{Dir: l.dir, From: from}, survey.Deploy)
	if len(got) != 1 || !strings.Contains(got[0], "state_directory=dropped") {
		t.Errorf("got %q, want one refusal for the folder dropped", got)
	}
	l.dir.App.WrittenFiles = ""
	if got := l.refusals(Switch{Dir: l.dir, From: from}, survey.Deploy); len(got) != 2 {
		t.Errorf("without written_files=warn: got %q, want a refusal for each of the two folders", got)
	}
}

func TestNewUserWithDatabaseInHomeIsRefused(t *testing.T) {
	l := newLab(t)
	used := config.App{Release: config.Release{UID: 54321}, Folder: path.Join(l.dir.Path, FolderOf(1))}
	for _, name := range []string{"db", ".cache/db", "lib/node_modules/a/db"} {
		l.check(l.write(path.Join(path.Base(listHomes(used)[0]), name), database("")))
	}
	*l.dir.App = used
	s := Switch{Dir: l.dir, From: Usage{App: &used}}
	if got := l.refusals(s, survey.Deploy); len(got) > 0 {
		t.Errorf("with the same user: got %q, want no refusal", got)
	}
	l.dir.App.UID++
	if got := l.refusals(s, survey.Deploy); len(got) != 1 || !strings.Contains(got[0], "disposable=/db if") {
		t.Errorf("with another user: got %q, want one refusal for db", got)
	}
}

func TestStampIsStable(t *testing.T) {
	file := entry{name: "a/b", stat: unix.Stat_t{Size: 5, Mtim: unix.Timespec{Sec: 1e9, Nsec: 7}}}
	files, _ := hex.DecodeString("a37b543b2687c65400000007")
	for nanoseconds, want := range map[int64]bool{7: true, 0: true, 8: false} {
		file.stat.Mtim = unix.NsecToTimespec(1e18 + nanoseconds)
		if got := (&fileStates{Files: files}).has(file); got != want {
			t.Errorf("with %d nanoseconds: got %t, want %t", nanoseconds, got, want)
		}
	}
}

func TestSavingByRenamingSetsNothingAside(t *testing.T) {
	l := newLab(t)
	l.dir.Shared = []string{"state"}
	l.check(errors.Join(l.build(Switch{Dir: l.dir, To: 1}), l.write("shared/state", "A")))
	for i, text := range []string{"A", "A", "B", "C"} {
		from := Usage{Folder: FolderOf(i + 1), Shared: l.dir.Shared}
		saveByRenaming := func() error {
			return errors.Join(l.dir.root.Remove(from.Folder+"/state"), l.write(from.Folder+"/state", text))
		}
		a := Activation{Switch: Switch{Dir: l.dir, From: from, To: i + 2}, WhileStopped: runDirectly}
		l.check(errors.Join(saveByRenaming(), l.build(a.Switch), a.Run(t.Context())))
		l.check(errors.Join(saveByRenaming(), a.Collect(t.Context(), true)))
		l.check(errors.Join(saveByRenaming(), l.dir.RemoveVersion(t.Context(), from.Folder)))
	}
	l.check(l.dir.RemoveVersion(t.Context(), FolderOf(5)))
	checkTree(t, l.dir, fileTree{"shared/state": "C"})
}

// BenchmarkWrittenFiles measures what the search for written files adds to a deploy of 30,000 files.
func BenchmarkWrittenFiles(b *testing.B) {
	l := newLab(b)
	for i := range 30_000 {
		l.check(l.write(fmt.Sprintf("releases/1/lib/%d/%d.py", i/100, i), "code"))
	}
	for b.Loop() {
		l.check(l.dir.recordBaseline(b.Context(), FolderOf(1)))
		for range 2 { // A node searches in the preflight check, and before the switch.
			_, err := l.running().Survey(b.Context(), survey.Deploy)
			l.check(err)
		}
	}
}

func TestUnrelatedUnsharedFilesDoNotStopTheApp(t *testing.T) {
	for name, want := range map[string]bool{"unshared/1/uploads/a": false, "unshared/shared/db": true} {
		l := newLab(t)
		l.dir.Shared = []string{"db"}
		l.check(errors.Join(l.build(Switch{Dir: l.dir, To: 2}), l.write("shared/db", "B"), l.write(name, "A")))
		from := Usage{Folder: FolderOf(2), Shared: l.dir.Shared, RestartsSingleProcess: true}
		got, err := Switch{Dir: l.dir, From: from, To: 3}.Plan(t.Context())
		if err != nil || got.StopsApp != want {
			t.Errorf("with %s: got %+v, %v, want StopsApp = %t", name, got, err, want)
		}
	}
}

func TestRestoredDatabaseReplacesShippedOneAfterRollback(t *testing.T) {
	l := newLab(t)
	s := Switch{Dir: l.dir, From: Usage{Folder: FolderOf(1)}}
	l.check(errors.Join(l.build(Switch{Dir: l.dir, To: 1}), l.write("shared/geo", database("rows")),
		l.dir.Records.addSharedLater([]string{FolderOf(1)}, []string{"geo"}), s.AdoptShared(t.Context(), nil)))
	if !l.dir.linksTo("releases/1/geo", "shared/geo") {
		t.Error("the version does not use the restored database")
	}
}
