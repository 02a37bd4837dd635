package appdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
)

// running returns a Switch away from version 1.
func (l *lab) running() Switch {
	l.dir.App.UID = -1
	return Switch{Dir: l.dir, From: Usage{Folder: FolderOf(1), Shared: l.dir.Shared, App: l.dir.App}}
}

func (l *lab) survey(s Switch, c survey.Command) survey.Survey {
	l.Helper()
	found, err := s.Survey(l.Context(), c)
	l.check(err)
	return found
}

func (l *lab) refusals(s Switch, c survey.Command) []string {
	return l.survey(s, c).Lines(c, survey.Refuse)
}

// wantFindings compares the count, the kind and the items of each finding.
func (l *lab) wantFindings(s Switch, c survey.Command, want ...string) {
	l.Helper()
	var got []string
	for _, f := range l.survey(s, c).Findings {
		got = append(got, fmt.Sprint(f.Count, " ", f.Kind, " ", strings.Join(f.Items, ",")))
	}
	if !slices.Equal(got, want) {
		l.Errorf("got the findings %q, want %q", got, want)
	}
}

// prepare writes files as a prepare command would.
func (l *lab) prepare(s Switch, files fileTree) {
	l.Helper()
	o, err := s.ObserveBuild(l.Context())
	l.check(err)
	for name, text := range files {
		l.check(l.write(name, text))
	}
	l.check(o.Finish(l.Context(), s))
}

func TestFilesOutsideTheDataAreFound(t *testing.T) {
	l, volume := newLab(t), newLab(t)
	top, far := resolve(l.dir.Path)+"/", resolve(volume.dir.Path)+"/"
	l.dir.App.Disposable = []string{"/data/index", "/backups/"}
	l.dir.App.StateDirectories = []config.StateDirectory{{Name: "state"}}
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	for _, name := range []string{"top.db", "var/db", "backups/db", "shared/data/db", "unshared/1/db", ".supvisors-work/db"} {
		l.check(l.write(name, database("")))
	}
	for _, name := range []string{"file", "folder/deep/db", "index/db", "state/db", "of-state", "store/db"} {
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
	l.check(os.Symlink(far+"store", top+"releases/1/store"))
	l.check(os.Symlink("../of-state", far+"state/link"))
	l.check(os.Symlink("..", far+"folder/deep/up"))
	// The app cannot write to the top of this volume, unless the test runs as root.
	l.check(os.Chmod(far+"folder", 0o555))
	t.Cleanup(func() { os.Chmod(far+"folder", 0o755) })

	s := l.running()
	s.From.StateParent = far
	l.wantFindings(s, survey.DataMove, "1 file media/", "1 sqlite store/db", "1 sqlite data/file", "1 file data/films/",
		"1 sqlite data/folder/deep/db", "1 postgres data/pg_wal/", "1 sqlite link", "1 sqlite top.db", "1 sqlite var/db")
}

func TestWrittenMeansTheSameInEachPlace(t *testing.T) {
	for top, item := range map[string]string{"shared/": "", "home-shop/": "", "var/": "var/"} {
		l := newLab(t)
		s := l.running()
		built := fileTree{top + "index": database("A"), top + "tool": "A", top + "held": database("A")}
		l.prepare(s, built)
		l.wantFindings(s, survey.Drain)

		l.check(l.write(top+"index", strings.Replace(database("A"), "    ", "\x10\x00\x02\x02", 1)))
		l.wantFindings(s, survey.Drain)

		held, err := l.dir.root.OpenFile(top+"held", os.O_RDWR, 0)
		l.check(err)
		s.From.ListPIDs = func() []int { return []int{os.Getpid()} }
		l.check(errors.Join(l.write(top+"index", database("B")), l.write(top+"flows", "B")))
		want := []string{"1 file " + item + "flows", "1 sqlite " + item + "held", "1 sqlite " + item + "index"}
		l.wantFindings(s, survey.Drain, want...)

		built[top+"flows"] = "A"
		l.prepare(s, built) // A written file stays written.
		l.check(held.Close())
		l.wantFindings(s, survey.Drain, want...)
	}
}

// The app may create a file while a one-off command is open, so such a file gets a warning, but causes no refusal.
func TestFilesThatAppearDuringRunAreNamed(t *testing.T) {
	l := newLab(t)
	l.dir.App.WrittenFiles = config.RefuseWritten
	s := l.running()
	l.prepare(s, fileTree{"home-shop/tool": "A"})
	wantNamed := func(when string, want ...string) {
		t.Helper()
		found := l.survey(s, survey.Drain)
		var got []string
		for _, f := range found.RunFiles {
			got = append(got, filepath.Base(f.Path))
		}
		if slices.Sort(got); !slices.Equal(got, want) || len(found.Findings) > 0 {
			t.Errorf("%s: got %q and the findings %v, want only %q", when, got, found.Findings, want)
		}
	}

	o, err := s.ObserveRun(l.Context())
	l.check(err)
	l.check(errors.Join(l.write("home-shop/app.db", database("A")), l.write("home-shop/mail/1", "A"),
		l.write("home-shop/.bash_history", "ls")))
	s.From.ListCommands = func() []*Observation { return []*Observation{o} }
	wantNamed("during the command", "1", "app.db")
	s.From.ListCommands = nil
	l.check(o.Finish(l.Context(), s))
	wantNamed("after the command", "1", "app.db")
	l.prepare(s, fileTree{"home-shop/tool": "B", "home-shop/mail/1": "BB"})
	wantNamed("after a deploy", "1", "app.db")

	for c, isNamed := range map[survey.Command]bool{
		survey.Drain: true, survey.Relocate: true, survey.DataMove: true, survey.DataSave: true,
		survey.Deploy: false, survey.Doctor: false, survey.Auto: false,
	} {
		found := l.survey(s, c)
		warnings, refusals := found.Lines(c, survey.Warn), found.Lines(c, survey.Refuse)
		if strings.Contains(fmt.Sprint(warnings), "app.db") != isNamed || len(refusals) > 0 {
			t.Errorf("command %d: got the warnings %q and the refusals %q", c, warnings, refusals)
		}
	}

	l.check(l.write("home-shop/app.db", database("B")))
	l.wantFindings(s, survey.Drain, "1 sqlite app.db")
}

func TestHomeOfOlderDaemonHasOnlyDatabases(t *testing.T) {
	l := newLab(t)
	l.dir.App.Disposable = []string{"~/spool/"}
	for _, name := range []string{
		"db", ".local/share/pnpm/store/v11/index.db", ".pki/nssdb/cert9.db", "spool/db",
		".config/chromium-headless/scoped_dirBb09dx/Default/History",
	} {
		l.check(l.write("home-shop/"+name, database("")))
	}
	l.check(l.write("home-shop/.config/shop/settings", "A"))
	l.wantFindings(l.running(), survey.Drain, "1 sqlite db")
	l.prepare(l.running(), nil)
	l.wantFindings(l.running(), survey.Drain, "1 sqlite db")
	l.check(l.write("home-shop/.config/shop/settings", "B"))
	l.wantFindings(l.running(), survey.Drain, "1 file .config/shop/", "1 sqlite db")
}

func TestPrintedLineEndsEachRefusal(t *testing.T) {
	l := newLab(t)
	l.dir.App.WrittenFiles = config.RefuseWritten
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	l.prepare(l.running(), nil)
	for _, name := range []string{"releases/1/app.py", "releases/1/[a], b;", "home-shop/.flows/a", "shared/a", "var/a"} {
		l.check(l.write(name, "written"))
	}
	for i := range 3 * maxNamed {
		l.check(l.write(fmt.Sprint("releases/1/public/", i), "written"))
	}
	for left := 4; left > 0; left-- {
		refusals := l.refusals(l.running(), survey.Drain)
		if len(refusals) != left {
			t.Fatalf("got the refusals %q, want %d", refusals, left)
		}
		_, advice, _ := strings.Cut(refusals[0], "disposable=")
		l.dir.App.Disposable = strings.Split(strings.Fields(advice)[0], ",")
	}
	l.wantFindings(l.running(), survey.Drain, "1 changed app.py")
}

func TestDeployThatDropsLinkToDatabaseIsRefused(t *testing.T) {
	for _, folder := range []string{"volume", "home-shop/store", "shared/other"} {
		l := newLab(t)
		target := filepath.Join(l.dir.Path, folder)
		l.check(l.build(Switch{Dir: l.dir, To: 1}))
		l.check(os.Symlink(target, filepath.Join(l.dir.Path, "releases/1/store")))
		l.check(errors.Join(l.write(folder+"/db", database("rows")), l.write(folder+"/tool", "built")))
		s := l.running()
		s.To = 2
		l.wantFindings(s, survey.Deploy) // prepare may still make the link.

		l.check(l.build(s))
		if got := l.refusals(s, survey.Deploy); len(got) != 1 || !strings.Contains(got[0], "keep the link store") {
			t.Errorf("without the link to %s, got the refusals %q", folder, got)
		}
		if item, isShared := strings.CutPrefix(folder, "shared/"); isShared {
			listing := s
			listing.Dir.Shared = []string{item + "/"}
			l.wantFindings(listing, survey.Deploy)
		}
		l.dir.App.Disposable = []string{"/store/db"}
		l.wantFindings(s, survey.Deploy)

		l.dir.App.Disposable = nil
		l.check(os.Symlink(target, filepath.Join(l.dir.Path, "releases/2/store")))
		l.wantFindings(s, survey.Deploy)
	}
}

func TestLinkOfRunningAppRefusesNoDeploy(t *testing.T) {
	l := newLab(t)
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	record, installedAt := l.dir.Records.path("1"), time.Now().Add(-time.Minute)
	l.check(errors.Join(os.Mkdir(record, 0o700), os.Chtimes(record, installedAt, installedAt)))
	l.check(os.Symlink(filepath.Join(l.dir.Path, "volume"), filepath.Join(l.dir.Path, "releases/1/store")))
	l.check(l.write("volume/db", database("rows")))
	s := l.running()
	s.To = 2
	l.check(l.build(s))
	l.wantFindings(s, survey.Deploy)
}
