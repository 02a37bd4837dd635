package snapshot

import (
	"context"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

func TestMoveSendsOnlyTheRest(t *testing.T) {
	f := newFixture(t)
	f.writeSamples()
	s, r := f.connect("")
	_, err := s.Presend(t.Context(), f.source)
	f.must(err)
	if r.IsComplete() || f.pauses > 0 {
		t.Error("the first pass has completed the transfer, or has paused the app")
	}
	f.overwrite(f.path("db"), 100_000, "changed")
	result, err := s.SendStopped(t.Context(), f.source)
	f.must(err)
	if result.Sent > 2*pageSize || !r.IsComplete() {
		t.Errorf("got %+v, want a complete transfer of about one page", result)
	}
	f.wantLiveData(f.finish(r.Dir))
}

func TestUnchangedDataCausesNoPause(t *testing.T) {
	f := newFixture(t)
	f.writeSamples()
	f.write("db-shm", noise(pageSize))
	db, shm := f.mapFile("db"), f.mapFile("db-shm")
	defer unix.Munmap(db)
	defer unix.Munmap(shm)
	db[0]++
	f.settle()
	f.copy()
	shm[0]++
	if result := f.copy(); !result.Unchanged || result.Sent > 100 || f.pauses != 1 {
		t.Errorf("got %+v and %d pauses, want no change", result, f.pauses)
	}
	f.must(os.Remove(filepath.Join(f.dir, "cache")))
	if result := f.copy(); !result.Unchanged {
		t.Errorf("without the cache: got %+v, want no change", result)
	}
	db[0]++
	if result := f.copy(); result.Unchanged || result.Sent > 3*pageSize {
		t.Errorf("after a write to a mapping: got %+v, want two pages", result)
	}
	f.wantLiveData(f.restoreCopy(f.newest))
}

// changeAtRandom makes some changes. It ignores those that the current tree does not allow.
func (f *fixture) changeAtRandom(random *rand.Rand) {
	names := []string{"a", "a/a", "a/a/a", "a/b", "a-", "b", "b/a", "c"}
	pick := func() string { return f.path(names[random.IntN(len(names))]) }
	size := func() int { return random.IntN(8) * pageSize / 2 }
	changes := []func(){
		func() { os.WriteFile(pick(), []byte(noise(size())), 0o644) },
		func() { os.WriteFile(pick(), make([]byte, size()), 0o644) },
		func() { os.Truncate(pick(), int64(size())) },
		func() { os.MkdirAll(pick(), 0o755) },
		func() { os.RemoveAll(pick()) },
		func() { os.Rename(pick(), pick()) },
		func() { os.Link(pick(), pick()) },
		func() { os.Symlink("missing/x", pick()) },
		func() { os.Chmod(pick(), 0o700|fs.FileMode(random.IntN(8))&5) },
	}
	for range 12 {
		changes[random.IntN(len(changes))]()
	}
	f.write("counter", fmt.Sprint(random.Int()))
}

func TestEqualsComparesOnlyContent(t *testing.T) {
	f := newFixture(t)
	f.write("db", "rows")
	f.copy()
	kept, err := OpenCopy(f.newest)
	f.must(err, os.Chmod(f.path("db"), 0o670))
	defer kept.Close()
	if isEqual, err := kept.Equals(t.Context(), f.source); !isEqual {
		t.Errorf("another mode counts as a change (error %v)", err)
	}
	f.write("db", "none")
	if isEqual, _ := kept.Equals(t.Context(), f.source); isEqual {
		t.Error("other content counts as no change")
	}
}

func TestRandomChanges(t *testing.T) {
	slowtest.SkipIfShort(t)
	f := newFixture(t)
	random := rand.New(rand.NewPCG(1, 2))
	f.beforePause = func() { f.changeAtRandom(random) }
	mover, target := f.connect("")
	copies := map[string][]string{}
	for range 20 {
		f.changeAtRandom(random)
		f.copy()
		copies[f.newest] = f.describe(f.path(""))
		_, err := mover.Presend(t.Context(), f.source)
		f.must(err)
	}
	for dir, want := range copies {
		f.wantTree(f.restoreCopy(dir), want)
	}
	_, err := mover.SendStopped(t.Context(), f.source)
	f.must(err)
	f.wantLiveData(f.finish(target.Dir))
}

func TestSecondPassLeavesTheBaseAlone(t *testing.T) {
	f := newFixture(t)
	f.write("db", noise(3*pageSize))
	f.settle()
	f.copy()
	want := f.describe(f.path(""))
	s, r := f.connect(f.newest)
	_, err := s.Presend(t.Context(), f.source)
	f.must(err)
	f.overwrite(f.path("db"), 0, "changed")
	_, err = s.Copy(t.Context(), f.source)
	f.must(err)
	f.wantLiveData(f.restoreCopy(r.Dir))
	f.wantTree(f.restoreCopy(f.newest), want)
}

func TestFailedCopyKeepsThePreviousOne(t *testing.T) {
	f := newFixture(t)
	f.write("db", noise(pageSize))
	f.copy()
	want := f.describe(f.path(""))
	f.write("db", noise(MaxBody+99_999))
	for name, fault := range map[string]func(r *Receiver, body []byte){
		"a flipped bit": func(_ *Receiver, body []byte) { body[len(body)-100] ^= 1 },
		"a full disk":   func(r *Receiver, _ []byte) { r.Reserve = reserveAll },
		"a lost sender": func(r *Receiver, body []byte) {
			if len(body) < MaxBody/2 {
				r.Close()
			}
		},
	} {
		s, r := f.connect(f.newest)
		s.Request = func(ctx context.Context, body []byte) ([]byte, error) {
			if len(body) > pageSize {
				fault(r, body)
			}
			return r.Handle(ctx, body)
		}
		if _, err := s.Copy(t.Context(), f.source); err == nil || r.IsComplete() {
			t.Errorf("the copy succeeded despite %s", name)
		}
		f.wantMissing(r.Dir)
		f.wantTree(f.restoreCopy(f.newest), want)
	}
	f.copy()
	f.wantLiveData(f.restoreCopy(f.newest))
}

func TestDamagedCopyIsRefusedAndReplaced(t *testing.T) {
	f := newFixture(t)
	f.write("db", noise(3*pageSize))
	f.settle()
	f.copy()
	for _, damage := range []func(db string){
		func(db string) { f.must(os.Remove(db)) },
		func(db string) { f.must(os.Truncate(db, 1)) },
		func(db string) {
			f.overwrite(db, pageSize, "decayed")
			f.must(os.Chtimes(db, time.Time{}, time.Unix(1, 0)))
		},
		func(string) { f.overwrite(filepath.Join(f.newest, indexName), 40, "decayed") },
	} {
		damage(FolderPath(f.newest, "shared/db"))
		_, err := f.exportCopy(f.newest)
		f.wantError(err, ErrDamagedCopy)
		f.copy()
		f.wantLiveData(f.restoreCopy(f.newest))
	}
}

func TestMoveNeedsNoSpaceOnTheSource(t *testing.T) {
	for _, options := range []string{"size=4k", "size=68k", "nr_inodes=1"} {
		f, full := newFixture(t), t.TempDir()
		if unix.Mount("tmpfs", full, "tmpfs", 0, options) != nil {
			t.Skip("needs root")
		}
		t.Cleanup(func() { f.must(unix.Unmount(full, unix.MNT_DETACH)) })
		f.write("db", "rows")
		f.must(os.Truncate(f.path("db"), 30<<20)) // The index has 90 kB.
		s, r := f.connect("")
		s.Cache = filepath.Join(full, "work", "cache")
		_, err := s.Presend(t.Context(), f.source)
		f.must(err)
		_, err = s.SendStopped(t.Context(), f.source)
		f.must(err)
		f.wantLiveData(f.finish(r.Dir))
	}
}

func TestBorrowedCopyIsVerifiedAndStaysUsable(t *testing.T) {
	f := newFixture(t)
	f.writeSamples()
	f.copy()
	borrow := func(dir string) error {
		_, err := Borrow(t.Context(), f.newest, dir, f.source.Accounts)
		return err
	}
	dir := f.newFolderName()
	f.must(borrow(dir))
	f.wantLiveData(f.restoreCopy(f.newest))
	f.must(Remove(f.newest))
	f.wantLiveData(FolderPath(dir, "shared"))

	f.copy()
	f.overwrite(FolderPath(f.newest, "shared/db"), pageSize, "decayed")
	f.wantError(borrow(f.newFolderName()), ErrDamagedCopy)
}
