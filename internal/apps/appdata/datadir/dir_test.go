package datadir

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/state"
)

var (
	first  = sticky.Claim{}.Next("n1", "first")
	second = first.Next("n1", "second")

	oldFiles = map[string]string{"db/shop.db": "old rows", "only-old": "old upload"}
	newFiles = map[string]string{"db/shop.db": "new rows", "only-new": "new upload"}
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o750))
		must(t, disk.Write(filepath.Join(dir, name), []byte(text), 0o640, -1, -1))
	}
}

func readFiles(dir string) map[string]string {
	files := map[string]string{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error {
		if data, err := os.ReadFile(filepath.Join(dir, name)); err == nil && !strings.HasPrefix(name, ".supvisors-") {
			files[name] = string(data)
		}
		return nil
	})
	return files
}

// A lab is a node whose two data folders have oldFiles under the claim first.
type lab struct {
	*Dir
	t       *testing.T
	state   *state.Folder
	folders Folders
	// cutPower, if not nil, drops what was not synced.
	cutPower func()
}

// newLab mounts a file system at each of the given paths.
func newLab(t *testing.T, mounts ...string) *lab {
	top := t.TempDir()
	for _, name := range mounts {
		path := filepath.Join(top, name)
		must(t, os.MkdirAll(path, 0o755))
		if unix.Mount("tmpfs", path, "tmpfs", 0, "mode=755") != nil {
			t.Skip("needs root")
		}
		t.Cleanup(func() { must(t, unix.Unmount(path, unix.MNT_DETACH)) })
	}
	return newLabIn(t, top+"/state", top)
}

func newLabIn(t *testing.T, stateDir, top string) *lab {
	folder, err := state.OpenFolder(stateDir)
	must(t, err)
	t.Cleanup(folder.Close)
	l := &lab{t: t, state: folder, folders: Folders{Shared: top + "/app/shared", "state/web": top + "/lib/web"}}
	for _, path := range l.folders {
		writeFiles(t, path, oldFiles)
	}
	l.boot()
	must(t, l.SetFolders(l.folders, nil))
	must(t, l.Claim(first))
	return l
}

func (l *lab) boot() {
	store, err := Load(l.state, "n1")
	must(l.t, err)
	l.Dir = store.Dir("shop")
	must(l.t, l.Check())
}

// interrupt ends work after a number of steps, boots again, and reports whether the work had finished.
func (l *lab) interrupt(steps int, work func()) (hasFinished bool) {
	l.store.afterStep = func() {
		steps--
		if steps == 0 {
			runtime.Goexit()
		}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
		hasFinished = true
	}()
	<-done
	if l.cutPower != nil {
		l.cutPower()
	}
	l.boot()
	return hasFinished || l.t.Failed()
}

func (l *lab) stage(c sticky.Claim, decide func(*Record) error) error {
	work, err := l.OpenWorkspace()
	must(l.t, err)
	defer work.Close()
	incoming := Folders{}
	for name := range l.folders {
		incoming[name] = filepath.Join(work.Incoming(), name)
		writeFiles(l.t, incoming[name], newFiles)
	}
	return l.Stage(c, incoming, nil, decide)
}

func decideNow(r *Record) error {
	r.Mark.Known = r.Mark.Staged
	return nil
}

func (l *lab) finish() {
	must(l.t, l.SetAside(true, nil, nil))
	must(l.t, l.Install(func() {}))
}

// checkLive fails if the mark admits the app to anything but the whole data of its claim.
func (l *lab) checkLive() {
	l.t.Helper()
	m, want := l.Mark(), oldFiles
	if m.Live.Is(second) {
		want = newFiles
	}
	for _, path := range l.folders {
		if got := readFiles(path); m.Live.Is(m.Known) && !maps.Equal(got, want) {
			l.t.Fatalf("with the mark %+v, %s has %v, want %v", m, path, got, want)
		}
	}
}

func TestRestoreSurvivesInterruptionAfterEachStep(t *testing.T) {
	layouts := map[string][]string{"one disk": nil, "other disks": {"app", "lib"}, "volumes": {"app/shared", "lib/web"}}
	for name, mounts := range layouts {
		t.Run(name, func(t *testing.T) {
			interruptRestores(t, func() *lab { return newLab(t, mounts...) })
		})
	}
}

// interruptRestores checks that a restore ends with the old or the new data, wherever it is interrupted.
func interruptRestores(t *testing.T, newLab func() *lab) {
	for steps, hasFinished := 1, false; !hasFinished; steps++ {
		l := newLab()
		before, _ := os.Stat(l.folders[Shared])
		hasFinished = l.interrupt(steps, func() {
			must(t, l.stage(second, decideNow))
			l.finish()
		})
		l.checkLive()
		l.finish()
		l.checkLive()
		if m := l.Mark(); !m.Live.Is(m.Known) || hasFinished && !m.Live.Is(second) {
			t.Fatalf("after %d steps, the mark ends as %+v", steps, m)
		}
		if after, _ := os.Stat(l.folders[Shared]); inodeOf(before) != inodeOf(after) ||
			before.Mode() != after.Mode() {
			t.Fatalf("after %d steps, the shared folder itself has changed", steps)
		}
		for name := range l.folders {
			hasOld := func(path string) bool { return maps.Equal(readFiles(path+"/"+name), oldFiles) }
			if l.Mark().Live.Is(second) && !slices.ContainsFunc(l.Record().Asides[0].Paths, hasOld) {
				t.Fatalf("after %d steps, the former %s is not in %v", steps, name, l.Record().Asides)
			}
		}
	}
}

func TestDataIsLiveOnlyWhileItExists(t *testing.T) {
	l := newLab(t)
	shared := l.folders[Shared]
	must(t, os.Rename(shared, shared+".away"))
	l.boot()
	if got := l.Mark(); got != (sticky.Mark{Known: first}) {
		t.Errorf("mark without data = %+v", got)
	}
	must(t, os.Rename(shared+".away", shared))
	must(t, l.Check())
	if got := l.Mark(); got.Live != first {
		t.Errorf("mark after the data has returned = %+v", got)
	}
}

func TestOlderStateFolderRecognizesNewerData(t *testing.T) {
	l := newLab(t)
	backup := l.Record()
	must(t, l.stage(second, decideNow))
	l.finish()
	must(t, l.Update(func(r *Record) { *r = backup }))
	l.boot()
	if got := l.Mark(); got != (sticky.Mark{Known: second, Live: second}) {
		t.Errorf("mark = %+v", got)
	}
}

func TestStagedDataOutlivesFailedAttempts(t *testing.T) {
	l := newLab(t)
	must(t, l.stage(second, func(*Record) error { return nil }))
	if err := l.stage(first.Next("n1", "tie"), decideNow); !errors.Is(err, ErrOvertaken) {
		t.Errorf("staging the same generation = %v", err)
	}
	if err := l.stage(second.Next("n1", "third"), func(*Record) error { return io.EOF }); err != io.EOF {
		t.Errorf("refused staging = %v", err)
	}
	must(t, l.Learn(second))
	must(t, l.DropStaged())
	l.finish()
	if got := readFiles(l.folders[Shared]); !maps.Equal(got, newFiles) {
		t.Errorf("the data is %v, want %v", got, newFiles)
	}
}

func TestLinksInTheDataAreNotFollowed(t *testing.T) {
	l, outside := newLab(t), t.TempDir()
	writeFiles(t, outside, oldFiles)
	l.folders.removeClaim()
	must(t, os.Symlink(outside+"/only-old", filepath.Join(l.folders[Shared], claimFile)))
	must(t, os.Symlink(outside, l.folders[Shared]+"/link"))
	must(t, l.Claim(second))
	must(t, l.HandOver(second, second.Next("n2", "third")))
	must(t, l.SetAside(false, nil, nil))
	if got := readFiles(outside); !maps.Equal(got, oldFiles) || !l.folders.isEmpty() {
		t.Errorf("the linked folder has %v, and the data %v", got, readFiles(l.folders[Shared]))
	}
}

func TestMountInsideTheDataIsRefused(t *testing.T) {
	must(t, newLab(t, "app/shared").folders.CheckReplaceable())
	if newLab(t, "app/shared/db").folders.CheckReplaceable() == nil {
		t.Error("data with a mount point counts as replaceable")
	}
}

func inodeOf(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

func TestOnlyAppsWithoutRecordAreForgotten(t *testing.T) {
	top := t.TempDir()
	l := newLabIn(t, top+"/state", top)
	for range 2 {
		must(t, l.store.Dir("review").SetFolders(Folders{Shared: top + "/review"}, nil))
		if l.store.Forget("shop") || !l.store.Forget("review") || len(l.store.Apps()) != 1 {
			t.Errorf("apps = %q, want only shop", l.store.Apps())
		}
		l.boot()
	}
}

func TestUncoveredPathsOutlastInterruptedRestore(t *testing.T) {
	for steps, hasFinished := 1, false; !hasFinished; steps++ {
		l := newLab(t)
		shared, incoming := l.folders[Shared], t.TempDir()+"/shared"
		want := map[string]string{"db/queue": "rows", "db/queue-wal": "more rows", "media/photos/a": "photo"}
		writeFiles(t, shared, want)
		writeFiles(t, incoming, newFiles)
		must(t, l.Stage(second, Folders{Shared: incoming}, nil, func(r *Record) error {
			r.Uncovered = []string{"shared/db/queue", "shared/media/photos", "shared/none", "state/web"}
			return decideNow(r)
		}))
		hasFinished = l.interrupt(steps, l.finish)
		l.finish()
		maps.Copy(want, newFiles)
		if got, state := readFiles(shared), readFiles(l.folders["state/web"]); !maps.Equal(got, want) || !maps.Equal(state, oldFiles) {
			t.Errorf("after a crash at step %d, the data has %v and %v", steps, got, state)
		}
		if got := l.Record().Asides[0].Lacks; !slices.Equal(got, []string{"db/queue", "media/photos"}) {
			t.Errorf("after a crash at step %d, the former data lacks %q", steps, got)
		}
	}
}

func TestAsideWithoutFilesHoldsNoWrites(t *testing.T) {
	a := Aside{Paths: []string{t.TempDir()}, HasOwnWrites: true}
	must(t, os.MkdirAll(a.Paths[0]+"/shared/uploads", 0o700))
	if a.HoldsOwnWrites() {
		t.Error("empty folders count as writes")
	}
	writeFiles(t, a.Paths[0]+"/state/web", oldFiles)
	if !a.HoldsOwnWrites() {
		t.Error("the files of a state directory do not count as writes")
	}
}
