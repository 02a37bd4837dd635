package snapshot

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const timeout = 2 * time.Minute

// A fixture is the data of an app, and a place for its copies.
type fixture struct {
	*testing.T
	dir    string
	source Source
	pauses int
	// beforePause runs between the live passes and the pause.
	beforePause func()
	isPaused    atomic.Bool
	newest      string // newest is the folder of the newest copy.
	folders     int
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, dir: t.TempDir(), beforePause: func() {}}
	t.Cleanup(func() { Remove(f.dir) })
	f.source = Source{
		Folders:  map[string]string{"shared": filepath.Join(f.dir, "shared")},
		Accounts: []Account{{Name: "shop", UID: os.Geteuid(), GID: os.Getegid()}},
		Work:     filepath.Join(f.dir, "work"),
		Pause: func(context.Context) ([]int, func() error, error) {
			f.beforePause()
			f.pauses++
			f.isPaused.Store(true)
			return nil, func() error {
				f.isPaused.Store(false)
				return nil
			}, nil
		},
	}
	f.must(os.Mkdir(f.path(""), 0o755))
	return f
}

func (f *fixture) must(errs ...error) {
	f.Helper()
	if err := errors.Join(errs...); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) wantError(got, want error) {
	f.Helper()
	if !errors.Is(got, want) {
		f.Fatalf("got the error %v, want %v", got, want)
	}
	if f.isPaused.Load() {
		f.Fatal("the app is still paused")
	}
}

func (f *fixture) wantMissing(path string) {
	f.Helper()
	if _, err := os.Lstat(path); err == nil {
		f.Fatalf("%s exists", path)
	}
}

func (f *fixture) path(name string) string { return filepath.Join(f.source.Folders["shared"], name) }

func (f *fixture) newFolderName() string {
	f.folders++
	return filepath.Join(f.dir, fmt.Sprint("store", f.folders))
}

func (f *fixture) write(name, content string) {
	f.Helper()
	f.must(os.MkdirAll(filepath.Dir(f.path(name)), 0o755), os.WriteFile(f.path(name), []byte(content), 0o644))
}

func (f *fixture) overwrite(path string, offset int64, content string) {
	f.Helper()
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	f.must(err)
	_, err = file.WriteAt([]byte(content), offset)
	f.must(err, file.Close())
}

// mapFile maps the first page of a file for writing, and keeps no descriptor.
func (f *fixture) mapFile(name string) []byte {
	file, err := os.OpenFile(f.path(name), os.O_RDWR, 0)
	f.must(err)
	page, err := unix.Mmap(int(file.Fd()), 0, pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	f.must(err, file.Close())
	return page
}

// settle waits until the files are old enough to get stamps.
func (f *fixture) settle() {
	start := time.Now()
	wait.Until(f, timeout, "the files have aged", func() bool { return time.Since(start) > tickMargin })
}

func noise(size int) string {
	b := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(b)
	return string(b)
}

// writeSamples creates one entry of each awkward kind.
func (f *fixture) writeSamples() {
	for _, name := range []string{"a/b", "a-b", "a.b", "\xff\n\\ü", strings.Repeat("long/", 60) + "x", "closed/x"} {
		f.write(name, name)
	}
	f.write("empty", "")
	f.write("db", noise(MaxBody+12345))
	f.write("sparse", "x")
	f.must(
		os.Truncate(f.path("sparse"), 2*bufferSize+1), os.Mkdir(f.path("nothing"), 0o700),
		os.Symlink("../../outside", f.path("closed/link")), os.Link(f.path("a/b"), f.path("closed/hard")),
		os.Chtimes(f.path("a.b"), time.Time{}, time.Unix(-5, 7)),
		unix.Chmod(f.path("a-b"), 0o4500), unix.Chmod(f.path("a"), 0o3770), unix.Chmod(f.path("closed"), 0o555),
	)
}

// describeEntry returns the mode, the time and the content of a file, folder or link.
func (f *fixture) describeEntry(path string) string {
	info, err := os.Lstat(path)
	f.must(err)
	content, _ := os.Readlink(path)
	if info.IsDir() {
		names, err := os.ReadDir(path)
		f.must(err)
		content = fmt.Sprint(names)
	} else if info.Mode().IsRegular() {
		data, err := os.ReadFile(path)
		f.must(err)
		content = fmt.Sprint(len(data), crc32.ChecksumIEEE(data), info.Sys().(*syscall.Stat_t).Nlink)
	}
	return fmt.Sprint(info.Mode(), info.ModTime().UnixNano(), " ", content)
}

func (f *fixture) listPaths(dir string) (paths []string) {
	f.must(filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	}))
	return paths
}

func (f *fixture) describe(dir string) (lines []string) {
	for _, path := range f.listPaths(dir) {
		lines = append(lines, "."+strings.TrimPrefix(path, dir)+" "+f.describeEntry(path))
	}
	return lines
}

func (f *fixture) wantTree(dir string, want []string) {
	f.Helper()
	if got := f.describe(dir); !slices.Equal(got, want) {
		f.Fatalf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func (f *fixture) wantLiveData(dir string) {
	f.Helper()
	f.wantTree(dir, f.describe(f.path("")))
}

func (f *fixture) save() []byte {
	f.Helper()
	s, err := Take(f.Context(), f.source)
	f.must(err)
	defer s.Close()
	var archive bytes.Buffer
	f.must(s.WriteArchive(f.Context(), &archive, "shop", "n1", nil))
	return archive.Bytes()
}

// finish returns the finished folder "shared" of a store. So do restore and restoreCopy.
func (f *fixture) finish(dir string) string {
	f.Helper()
	_, err := Finish(f.Context(), dir, f.source.Accounts)
	f.must(err)
	return FolderPath(dir, "shared")
}

func (f *fixture) restore(archive []byte) string {
	f.Helper()
	dir := f.newFolderName()
	f.must(Extract(f.Context(), bytes.NewReader(archive), dir, nil, nil))
	return f.finish(dir)
}

func (f *fixture) connect(base string) (Sender, *Receiver) {
	r := &Receiver{Dir: f.newFolderName(), Base: base}
	f.Cleanup(r.Close)
	request := func(ctx context.Context, body []byte) ([]byte, error) {
		if len(body) > MaxBody || f.isPaused.Load() {
			f.Errorf("a request of %d bytes is too large, or was sent in the pause", len(body))
		}
		return r.Handle(ctx, body)
	}
	return Sender{Request: request, Cache: filepath.Join(f.dir, "cache")}, r
}

func (f *fixture) copy() Result {
	f.Helper()
	s, r := f.connect(f.newest)
	result, err := s.Copy(f.Context(), f.source)
	f.must(err)
	if r.IsComplete() == result.Unchanged {
		f.Fatalf("IsComplete is %v after %+v", r.IsComplete(), result)
	}
	if r.IsComplete() {
		f.newest = r.Dir
	}
	return result
}

// exportCopy returns a stored copy as an archive.
func (f *fixture) exportCopy(dir string) ([]byte, error) {
	stored, err := OpenCopy(dir)
	if err != nil {
		return nil, err
	}
	defer stored.Close()
	var archive bytes.Buffer
	err = stored.WriteArchive(f.Context(), &archive, "shop", "n1", nil)
	return archive.Bytes(), err
}

func (f *fixture) restoreCopy(dir string) string {
	f.Helper()
	archive, err := f.exportCopy(dir)
	f.must(err)
	return f.restore(archive)
}

func reserveAll(total uint64) uint64 { return total }

// TestMain turns syncing off, because syncfs would wait for the writes of all other tests on the machine.
// powercut_test.go checks what is synced.
func TestMain(m *testing.M) {
	syncFile = func(*os.File, bool) error { return nil }
	m.Run()
}
