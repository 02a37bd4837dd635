package snapshot

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

func TestArchiveKeepsAllKindsOfEntries(t *testing.T) {
	f := newFixture(t)
	f.writeSamples()
	archive := f.save()
	f.wantLiveData(f.restore(archive))
	if left := f.listPaths(f.source.Work); len(left) > 1 {
		t.Errorf("temporary files are left: %v", left)
	}
	tar := exec.Command("tar", "-xzO", "shared/a/b")
	tar.Stdin = bytes.NewReader(archive)
	if out, err := tar.Output(); string(out) != "a/b" || err != nil {
		t.Errorf("tar: got %q and %v, want a/b", out, err)
	}
}

func TestEntriesThatAreLeftOut(t *testing.T) {
	f := newFixture(t)
	f.write(".mark-1/x", "x")
	f.must(unix.Mkfifo(f.path("pipe"), 0o600), unix.Mknod(f.path("socket"), unix.S_IFSOCK|0o600, 0))
	f.source.Omit = []string{"shared/.mark-*"}
	f.source.Folders["state/missing"] = f.newFolderName()
	f.source.Folders["state/web"] = t.TempDir()
	archive := f.save()
	h, err := datafile.Verify(bytes.NewReader(archive))
	if err != nil || h.Entries != 2 || !slices.Equal(h.Folders, []string{"shared", "state/web"}) {
		t.Errorf("got %+v and %v, want two empty folders", h, err)
	}
	f.wantTree(filepath.Join(f.restore(archive), "../state/web"), f.describe(f.source.Folders["state/web"]))
}

func TestSnapshotHasChangesUpToThePause(t *testing.T) {
	f := newFixture(t)
	for _, name := range []string{"removed", "grown", "zeroed", "backdated", "mapped", "unmapped", "dir/x", "file"} {
		f.write(name, noise(pageSize))
	}
	f.must(os.Chtimes(f.path("backdated"), time.Time{}, time.Unix(1, 0)))
	mapped, unmapped := f.mapFile("mapped"), f.mapFile("unmapped")
	defer unix.Munmap(mapped)
	// Only the first write to a page changes the file's times.
	mapped[0], unmapped[0] = 1, 1
	f.settle()
	f.beforePause = func() {
		mapped[0], unmapped[0] = 2, 2
		f.write("new", "new")
		f.write("grown", noise(3*pageSize))
		f.write("zeroed", string(make([]byte, pageSize)))
		f.overwrite(f.path("backdated"), 0, "changed")
		f.must(
			os.Chtimes(f.path("backdated"), time.Time{}, time.Unix(1, 0)), unix.Munmap(unmapped),
			os.Remove(f.path("removed")), os.Remove(f.path("file")), os.Rename(f.path("dir"), f.path("file")),
		)
	}
	s, err := Take(t.Context(), f.source)
	f.must(err)
	defer s.Close()
	want := f.describe(f.path(""))
	f.write("new", "after the pause")
	var archive bytes.Buffer
	f.must(s.WriteArchive(t.Context(), &archive, "shop", "n1", nil))
	f.wantTree(f.restore(archive.Bytes()), want)
}

func TestRecentChangeGetsNoStamp(t *testing.T) {
	f := newFixture(t)
	pass, err := newScan(f.source)
	f.must(err)
	f.write("x", "x")
	f.must(pass.walk(t.Context(), func(file *liveFile) error {
		if file.stamp != (stamp{}) {
			t.Errorf("%s has a stamp", file.Path)
		}
		return nil
	}))
}

func TestOutsideWriterFailsSnapshotAndMove(t *testing.T) {
	f := newFixture(t)
	file, err := os.Create(f.path("db"))
	f.must(err)
	writer := exec.CommandContext(t.Context(), "sleep", "600")
	writer.Stdout = file
	f.must(writer.Start(), file.Close())
	t.Cleanup(func() { writer.Wait() })
	_, err = Take(t.Context(), f.source)
	f.wantError(err, ErrOutsideWriter)
	s, _ := f.connect("")
	_, err = s.SendStopped(t.Context(), f.source)
	f.wantError(err, ErrOutsideWriter)
}

func TestFileThatTheAppCannotReadFailsSnapshot(t *testing.T) {
	f := newFixture(t)
	f.write("private", "x")
	f.source.Accounts = []Account{{Name: "shop", UID: 54321, GID: 54321}}
	f.must(os.Chmod(f.path(""), 0o755), os.Chmod(f.path("private"), 0o644))
	f.save()
	f.must(os.Chmod(f.path("private"), 0o600))
	_, err := Take(t.Context(), f.source)
	f.wantError(err, fs.ErrPermission)
}

func TestAppResumesWhileTheDiskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		err := f.source.scanPaused(t.Context(), func(context.Context, *scan) error {
			time.Sleep(MaxPause + time.Millisecond)
			if f.isPaused.Load() {
				t.Error("the app is paused after MaxPause")
			}
			return nil
		})
		f.wantError(err, ErrPauseTooLong)
	})
}

func TestBrokenPauseFailsSnapshot(t *testing.T) {
	f := newFixture(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f.beforePause = cancel
	_, err := Take(ctx, f.source)
	f.wantError(err, context.Canceled)

	errRan := errors.New("the app ran")
	f.source.Pause = func(context.Context) ([]int, func() error, error) {
		return nil, func() error { return errRan }, nil
	}
	_, err = Take(t.Context(), f.source)
	f.wantError(err, errRan)
}

func TestFullDiskRefusesSnapshotBeforeThePause(t *testing.T) {
	f := newFixture(t)
	f.write("x", "x")
	f.source.Reserve = reserveAll
	f.beforePause = func() { t.Error("the app was paused") }
	_, err := Take(t.Context(), f.source)
	f.wantError(err, ErrNoSpace)
}

func TestOwnersFollowAccounts(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	f := newFixture(t)
	f.write("known", "x")
	f.write("root", "x")
	f.must(os.Chown(f.path("known"), 1002, 1001), os.Chmod(f.path(""), 0o755))
	f.must(unix.Chmod(f.path("known"), 0o6700), unix.Chmod(f.path("root"), 0o6755))
	f.source.Accounts = []Account{{Name: "web", UID: 1001, GID: 1001}, {Name: "db", UID: 1002, GID: 1002}}
	archive := f.save()
	f.source.Accounts = []Account{{Name: "web", UID: 2001, GID: 3001}, {Name: "db", UID: 2002, GID: 3002}}
	dir := f.restore(archive)
	for name, want := range map[string]string{"known": "2002:3001 6700", "root": "2001:3001 755"} {
		var stat unix.Stat_t
		f.must(unix.Stat(filepath.Join(dir, name), &stat))
		if got := fmt.Sprintf("%d:%d %o", stat.Uid, stat.Gid, stat.Mode&0o7777); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestFailedExtractLeavesNothing(t *testing.T) {
	f := newFixture(t)
	f.write("x", noise(300_000))
	archive := f.save()
	var huge bytes.Buffer
	w, err := datafile.NewWriter(&huge, datafile.Header{Bytes: 1 << 62})
	f.must(err, w.Close())
	errOtherApp := errors.New("another app")
	for _, test := range []struct {
		archive       []byte
		reserve       Reserve
		refusal, want error
	}{
		{archive: archive[:len(archive)/2], want: datafile.ErrDamaged},
		{archive: archive[:len(archive)-1], want: datafile.ErrDamaged},
		{archive: []byte("SQLite format 3\x00"), want: datafile.ErrForeign},
		{archive: huge.Bytes(), want: ErrNoSpace},
		{archive: archive, reserve: reserveAll, want: ErrNoSpace},
		{archive: archive, refusal: errOtherApp, want: errOtherApp},
	} {
		dir := f.newFolderName()
		accept := func(datafile.Header) error { return test.refusal }
		f.wantError(Extract(t.Context(), bytes.NewReader(test.archive), dir, test.reserve, accept), test.want)
		f.wantMissing(dir)
	}
}
