package snapshot

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// watchSyncs records the state of each file and folder when it is synced. The returned function simulates a power cut:
// it removes everything in dir that has changed since. A link is as durable as its folder.
func (f *fixture) watchSyncs() (cutPower func(dir string)) {
	durable := map[string]string{}
	previous := syncFile
	f.Cleanup(func() { syncFile = previous })
	syncFile = func(file *os.File, wholeFileSystem bool) error {
		paths := []string{filepath.Clean(file.Name())}
		if wholeFileSystem {
			paths = f.listPaths(f.dir)
		}
		for _, path := range paths {
			durable[path] = f.describeEntry(path)
		}
		return nil
	}
	return func(dir string) {
		lost := slices.DeleteFunc(f.listPaths(dir), func(path string) bool {
			_, err := os.Readlink(path)
			return err == nil || durable[path] == f.describeEntry(path)
		})
		if !strings.Contains(durable[f.dir], filepath.Base(dir)+"/") {
			lost = append(lost, dir)
		}
		for _, path := range lost {
			f.Logf("the power cut drops %s", path)
			f.must(Remove(path))
		}
	}
}

func TestPowerCutAfterSuccessLosesNothing(t *testing.T) {
	slowtest.SkipIfShort(t)
	for _, uploads := range []int{2, maxSingleSyncs} {
		t.Run(fmt.Sprint(uploads, " uploads"), func(t *testing.T) {
			f := newFixture(t)
			cutPower := f.watchSyncs()
			f.write("db/shop", noise(3*pageSize))
			f.must(os.Symlink("shop", f.path("db/link")))
			for i := range uploads {
				f.write(fmt.Sprint("uploads/", i), "x")
			}
			f.settle()
			f.copy()
			cutPower(f.newest)
			f.wantLiveData(f.restoreCopy(f.newest))

			mover, target := f.connect("")
			_, err := mover.Presend(t.Context(), f.source)
			f.must(err)
			f.overwrite(f.path("db/shop"), pageSize, "changed")
			f.write("new/deep/file", "x")
			f.must(os.Remove(f.path("uploads/0")))
			_, err = mover.SendStopped(t.Context(), f.source)
			f.must(err)
			cutPower(target.Dir)
			moved := f.finish(target.Dir)
			cutPower(target.Dir)
			f.wantLiveData(moved)

			f.copy()
			cutPower(f.newest)
			f.wantLiveData(f.restoreCopy(f.newest))

			restored := f.restore(f.save())
			cutPower(filepath.Join(restored, "../.."))
			f.wantLiveData(restored)
		})
	}
}

func TestFailedSyncFailsTheTransfer(t *testing.T) {
	f := newFixture(t)
	previous := syncFile
	defer func() { syncFile = previous }()
	syncFile = func(*os.File, bool) error { return syscall.EIO }
	s, r := f.connect("")
	_, err := s.SendStopped(t.Context(), f.source)
	f.wantError(err, syscall.EIO)
	f.wantMissing(r.Dir)
}
