package datadir

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

// runAndBoot runs each script in the folder that has app and lib, and boots after it.
func (l *lab) runAndBoot(scripts ...string) {
	l.t.Helper()
	for _, script := range scripts {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = filepath.Join(l.folders[Shared], "../..")
		must(l.t, cmd.Run())
		l.boot()
	}
}

func TestLostFoldersEndTheLiveMark(t *testing.T) {
	for scripts, wantsLive := range map[string]bool{
		"rm -r lib/web":                                  false,
		"mv lib old; mkdir -p lib/web/sub":               false,
		"rm -r app/shared/*":                             false,
		"touch lib/web/PG_VERSION | rm -r lib/web/*":     false,
		"mv lib old | mv old lib":                        true,
		"mv lib old | cp -r old lib":                     true,
		"rm -r lib/web/* app/shared/db/*":                true,
		"rm -r lib/web/* | mv lib old; mkdir -p lib/web": true,
		"rm app/shared/only-old":                         true,
	} {
		l := newLab(t)
		must(t, l.SetSharedItems([]string{"db/", "only-old", "new/"}))
		must(t, l.Check())
		l.runAndBoot(strings.Split(scripts, "|")...)
		if isLive := l.Mark().Live.Is(first); isLive != wantsLive {
			t.Errorf("after %q, live = %v, want %v", scripts, isLive, wantsLive)
		}
		must(t, l.Stage(second, nil, nil, decideNow))
		l.finish()
		l.boot()
		if !l.Mark().Live.Is(second) {
			t.Errorf("after %q, restored empty data is not live", scripts)
		}
	}
}

func TestDroppedFolderIsNotMissed(t *testing.T) {
	for _, isTaken := range []bool{false, true} {
		l := newLab(t)
		drop := func() {
			must(t, l.SetFolders(Folders{Shared: l.folders[Shared]}, func(string) bool { return isTaken }))
			must(t, l.Check())
		}
		drop()
		if _, isData := l.Record().Folders["state/web"]; isData == isTaken {
			t.Errorf("with isTaken = %v, the folders are %v", isTaken, l.Record().Folders)
		}
		l.runAndBoot("rm -r lib")
		drop()
		if got := l.LostFolder(); got != "" {
			t.Errorf("lost folder = %q", got)
		}
	}
}

func TestStateDirectoryLostWithTheStateFolder(t *testing.T) {
	l := newLab(t)
	must(t, l.Update(func(r *Record) { *r = Record{Folders: l.folders} }))
	must(t, l.Learn(first))
	l.runAndBoot("rm -r lib")
	if got := l.Mark(); !got.Live.IsZero() {
		t.Errorf("mark = %+v", got)
	}
}

func TestShrinkage(t *testing.T) {
	for scripts, want := range map[string]string{
		"rm -r lib/web/* app/shared/*":         "all its files",
		"rm lib/web/a":                         "the database",
		"mv lib/web/a old | cp old lib/web/a":  "the database",
		"mv lib/web/a old; touch lib/web/a":    "the database",
		"mv lib/web/a old | mv old lib/web/a":  "",
		"mv lib/web/a old; cp old lib/web/a":   "",
		"mv lib/web/a lib/web/b":               "",
		"rm -r lib/web/only-old app/shared/db": "",
	} {
		l := newLab(t)
		must(t, os.WriteFile(l.folders["state/web"]+"/a", []byte(strings.Repeat(survey.SQLiteHeader, 32)), 0o600))
		must(t, l.Update(func(r *Record) { r.SetCopied(l.folders.ReadContents()) }))
		l.runAndBoot(strings.Split(scripts, "|")...)
		if got, _, _ := strings.Cut(l.DescribeShrinkage(), " /"); got != want {
			t.Errorf("after %q, the data has lost %q, want %q", scripts, got, want)
		}
	}
}
