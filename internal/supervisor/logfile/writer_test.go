package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func newWriter(t testing.TB, path string, maxBytes int64, backups int) *Writer {
	t.Helper()
	w, err := New(path, maxBytes, backups)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { w.Close() })
	return w
}

func write(t testing.TB, w io.Writer, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if n, err := w.Write([]byte(text)); n != len(text) || err != nil {
			t.Fatalf("write %q: %d, %v", text, n, err)
		}
	}
}

// content lists the files of a folder with what is in them, in the order of their names.
func content(t *testing.T, folder string) string {
	t.Helper()
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(folder, e.Name()))
		if err != nil {
			data = []byte("-")
		}
		list = append(list, e.Name()+"="+string(data))
	}
	return strings.Join(list, " ")
}

// Rotation as Supervisor does it: after the write that reaches the limit, and never within one.
func TestRotation(t *testing.T) {
	tests := []struct {
		maxBytes int64
		backups  int
		writes   string // split at spaces
		want     string
		told     int // expected number of rotations
	}{
		{0, 3, "aaaa bbbb cccc", "log=aaaabbbbcccc", 0},
		{5, 3, "aaaa", "log=aaaa", 0},
		{4, 3, "aaaa", "log= log.1=aaaa", 1},
		{5, 3, "aaaa bbbb cccc", "log=cccc log.1=aaaabbbb", 1},
		{3, 3, "aaaaaaaaaa b", "log=b log.1=aaaaaaaaaa", 1},
		{2, 2, "aa bb cc dd e", "log=e log.1=dd log.2=cc", 4},
		{2, 1, "aa bb cc", "log= log.1=cc", 3},
		{2, 0, "aa bb c", "log=c", 2},
		{2, math.MaxInt32, "aa bb", "log= log.1=bb log.2=aa", 2}, // A huge backups value must not slow rotation.
		{2, -1, "aa", "log=", 1},
		{2, 10, "a b c d e f g h i j k l m n o p q r s t u v w x",
			"log= log.1=wx log.10=ef log.2=uv log.3=st log.4=qr log.5=op log.6=mn log.7=kl log.8=ij log.9=gh", 12},
	}
	for _, tt := range tests {
		folder, told := t.TempDir(), 0
		w := newWriter(t, filepath.Join(folder, "log"), tt.maxBytes, tt.backups)
		w.OnRotate(func() { told++ })
		write(t, w, strings.Fields(tt.writes)...)
		if got := content(t, folder); got != tt.want || told != tt.told {
			t.Errorf("%d bytes, %d backups, %s:\ngot  %s\nwant %s\n%d rotations, want %d", tt.maxBytes, tt.backups,
				tt.writes, got, tt.want,
				told, tt.told)
		}
	}
}

// The log of an earlier daemon counts, and a log that is too large at once is rotated by the next write.
func TestRotationCountsWhatIsThere(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "log")
	if err := os.WriteFile(path, []byte("old-"), 0o600); err != nil {
		t.Fatal(err)
	}
	w := newWriter(t, path, 6, 1)
	write(t, w, "a")
	if got := content(t, folder); got != "log=old-a" {
		t.Error(got)
	}
	write(t, w, "b")
	if got := content(t, folder); got != "log= log.1=old-ab" {
		t.Error(got)
	}
}

func TestRotationKeepsHoles(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "log")
	w := newWriter(t, path, 1, 100)
	write(t, w, "a", "b", "c")
	if err := os.Remove(path + ".2"); err != nil {
		t.Fatal(err)
	}
	write(t, w, "d")
	if got := content(t, folder); got != "log= log.1=d log.2=c log.4=a" {
		t.Error(got)
	}
}

func TestRotationBesideOthers(t *testing.T) {
	tests := []struct {
		name string
		do   func(t *testing.T, path string) error
		want string
	}{
		{"truncated", func(_ *testing.T, path string) error { return os.Truncate(path, 0) }, "log=bbb"},
		{"moved away", func(_ *testing.T, path string) error { return os.Rename(path, path+".old") },
			"log= log.old=aaabbb"},
		{"removed", func(_ *testing.T, path string) error { return os.Remove(path) }, "log="},
		{"replaced", func(_ *testing.T, path string) error {
			return errors.Join(os.Rename(path, path+".old"), os.WriteFile(path, []byte("new"), 0o600))
		}, "log=new log.old=aaabbb"},
	}
	for _, tt := range tests {
		folder := t.TempDir()
		path := filepath.Join(folder, "log")
		w := newWriter(t, path, 5, 2)
		write(t, w, "aaa")
		if err := tt.do(t, path); err != nil {
			t.Fatal(err)
		}
		write(t, w, "bbb")
		if got := content(t, folder); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

// When the old file cannot be moved nothing is lost, and not every write tries again.
func TestRotationThatFails(t *testing.T) {
	folder := t.TempDir()
	if err := os.MkdirAll(filepath.Join(folder, "log.1", "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	w := newWriter(t, filepath.Join(folder, "log"), 4, 1)
	told := 0
	w.OnRotate(func() { told++ })
	var tries []int
	for i := range 9 {
		if n, err := w.Write([]byte("a")); n != 1 {
			t.Fatal(n, err)
		} else if err != nil {
			tries = append(tries, i)
		}
	}
	if got, want := fmt.Sprint(content(t, folder), tries), "log=aaaaaaaaa log.1=-[3 7]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if err := os.RemoveAll(filepath.Join(folder, "log.1")); err != nil {
		t.Fatal(err)
	}
	write(t, w, "b", "b", "b", "c")
	if got := content(t, folder); got != "log=c log.1=aaaaaaaaabbb" || told != 1 {
		t.Error(got, told)
	}
}

func TestReopenAndClear(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "log")
	w := newWriter(t, path, 100, 2)
	write(t, w, "one")
	if err := os.Rename(path, path+".old"); err != nil {
		t.Fatal(err)
	}
	write(t, w, "two")
	if err := w.Reopen(); err != nil {
		t.Fatal(err)
	}
	write(t, w, "three")
	if got := content(t, folder); got != "log=three log.old=onetwo" {
		t.Error(got)
	}
	if err := w.Clear(); err != nil {
		t.Fatal(err)
	}
	write(t, w, "four")
	if got := content(t, folder); got != "log=four log.old=onetwo" {
		t.Error(got)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := w.Clear(); err != nil {
		t.Errorf("clear a log that is gone: %v", err)
	}
	if got := content(t, folder); got != "log= log.old=onetwo" {
		t.Error(got)
	}
}

func TestReopenThatFailsKeepsTheFile(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "logs")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	w := newWriter(t, filepath.Join(folder, "log"), 0, 0)
	if err := os.Rename(folder, folder+".old"); err != nil {
		t.Fatal(err)
	}
	if err := w.Reopen(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("reopen: %v", err)
	}
	write(t, w, "kept")
	if got := content(t, folder+".old"); got != "log=kept" {
		t.Error(got)
	}
}

func TestNewThatFails(t *testing.T) {
	folder := t.TempDir()
	if _, err := New(filepath.Join(folder, "none", "log"), 0, 0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no folder: %v", err)
	}
	if _, err := New(folder, 0, 0); !errors.Is(err, unix.EISDIR) {
		t.Errorf("a folder: %v", err)
	}
	if _, err := New("/dev/fd/987654", 0, 0); err == nil {
		t.Error("a descriptor that is not open")
	}
	fifo := filepath.Join(folder, "fifo")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := New(fifo, 0, 0); !errors.Is(err, unix.ENXIO) {
		t.Errorf("a FIFO that nobody reads: %v", err)
	}
}

func TestCloseEndsWriting(t *testing.T) {
	w := newWriter(t, filepath.Join(t.TempDir(), "log"), 0, 0)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte("x")); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("write: %v", err)
	}
	if err := w.Reopen(); err != nil {
		t.Fatal(err)
	}
	write(t, w, "y")
}

// A pipe is written to by the name of its descriptor, as /dev/stdout in a container is, and never rotated or removed.
func TestStream(t *testing.T) {
	r, pw, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer pw.Close()
	for _, folder := range []string{"/dev/fd/", "/proc/self/fd/"} {
		path := fmt.Sprintf("%s%d", folder, pw.Fd())
		w := newWriter(t, path, 2, 3)
		write(t, w, "aaa")
		if err := errors.Join(w.Clear(), w.Reopen()); err != nil {
			t.Fatal(err)
		}
		write(t, w, "bbb")
		buffer := make([]byte, 100)
		if n, err := r.Read(buffer); string(buffer[:n]) != "aaabbb" {
			t.Errorf("%s: %q, %v", path, buffer[:n], err)
		}
		if w.Path() != path {
			t.Errorf("path %s", w.Path())
		}
	}
}

// Standard output that is redirected to a file is appended to, but never rotated.
func TestStreamOfAFile(t *testing.T) {
	folder := t.TempDir()
	file, err := os.Create(filepath.Join(folder, "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	w := newWriter(t, fmt.Sprintf("/dev/fd/%d", file.Fd()), 2, 3)
	write(t, w, "aaa", "bbb")
	if err := w.Clear(); err != nil {
		t.Fatal(err)
	}
	if got := content(t, folder); got != "out=aaabbb" {
		t.Error(got)
	}
}

// Standard output that is a socket (systemd's journal) cannot be opened by name. A datagram for each chunk shows that each
// is one write.
func TestStreamOfASocket(t *testing.T) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fds[0])
	defer unix.Close(fds[1])
	w := newWriter(t, fmt.Sprintf("/dev/fd/%d", fds[0]), 10, 3)
	chunks := []string{"a", strings.Repeat("b", 20000), "c\nd\n"}
	write(t, w, chunks...)
	buffer := make([]byte, 30000)
	for _, want := range chunks {
		if n, err := unix.Read(fds[1], buffer); string(buffer[:n]) != want {
			t.Errorf("%d bytes, %v; want %d", n, err, len(want))
		}
	}
}

// A full pipe blocks only the Write call. Reopen and Close still work, and Close interrupts the write.
func TestStreamThatIsFull(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := os.OpenFile(fifo, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	w := newWriter(t, fifo, 10, 1)
	result := make(chan error, 1)
	go func() {
		_, err := w.Write(make([]byte, 1<<20))
		result <- err
	}()
	if _, err := io.ReadFull(reader, make([]byte, 1000)); err != nil { // The write has started.
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-result:
		if !errors.Is(err, fs.ErrClosed) {
			t.Errorf("write: %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the write did not end")
	}
}

func TestConcurrentUse(t *testing.T) {
	folder := t.TempDir()
	w := newWriter(t, filepath.Join(folder, "log"), 1000, 1000)
	var group sync.WaitGroup
	for i := range 4 {
		group.Go(func() {
			line := bytes.Repeat([]byte{byte('a' + i)}, 9)
			for range 200 {
				if _, err := w.Write(append(line, '\n')); err != nil {
					t.Error(err)
				}
				if err := w.Reopen(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()
	lines := 0
	for _, file := range strings.Fields(strings.ReplaceAll(content(t, folder), "=", " ")) {
		if len(file) == 9 && strings.Trim(file, file[:1]) == "" {
			lines++
		}
	}
	if lines != 800 {
		t.Errorf("%d lines are whole, want 800", lines)
	}
}

func TestWriteDoesNotAllocate(t *testing.T) {
	w := newWriter(t, filepath.Join(t.TempDir(), "log"), 1<<40, 1)
	chunk := make([]byte, 4096)
	if n := testing.AllocsPerRun(100, func() { w.Write(chunk) }); n != 0 {
		t.Errorf("%v allocations a write", n)
	}
}

// BenchmarkWrite appends one chunk to a log that is rotated every 10 MiB.
func BenchmarkWrite(b *testing.B) {
	for _, size := range []int{100, 64 << 10} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			w := newWriter(b, filepath.Join(b.TempDir(), "log"), 10<<20, 2)
			chunk := make([]byte, size)
			b.SetBytes(int64(size))
			b.ReportAllocs()
			for b.Loop() {
				w.Write(chunk)
			}
		})
	}
}

// BenchmarkRotate appends one line that fills the log: its 10 old files are renamed and a new one is begun.
func BenchmarkRotate(b *testing.B) {
	w := newWriter(b, filepath.Join(b.TempDir(), "log"), 1, 10)
	line := make([]byte, 100)
	for b.Loop() {
		if _, err := w.Write(line); err != nil {
			b.Fatal(err)
		}
	}
}

func TestNewFileIsAsPrivateAsTheOneBefore(t *testing.T) {
	for name, renew := range map[string]func(*Writer) error{
		"rotation": func(w *Writer) error { _, err := w.Write(make([]byte, 10)); return err },
		"clear":    (*Writer).Clear,
		"reopen": func(w *Writer) error {
			if err := os.Rename(w.Path(), w.Path()+".moved"); err != nil {
				return err
			}
			return w.Reopen()
		},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "log")
			w, err := New(path, 10, 1)
			if err != nil {
				t.Fatal(err)
			}
			defer w.Close()
			if err := os.Chmod(path, 0o640); err != nil {
				t.Fatal(err)
			}
			const group = 12345
			if os.Getuid() == 0 {
				if err := os.Chown(path, 54321, group); err != nil {
					t.Fatal(err)
				}
			}
			before, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := renew(w); err != nil {
				t.Fatal(err)
			}
			after, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			was, is := before.Sys().(*syscall.Stat_t), after.Sys().(*syscall.Stat_t)
			if os.SameFile(before, after) || is.Uid != was.Uid || is.Gid != was.Gid || is.Mode != was.Mode {
				t.Errorf("%d:%d %v, then %d:%d %v", was.Uid, was.Gid, before.Mode(), is.Uid, is.Gid, after.Mode())
			}
		})
	}
}

// OnRecreate reports a removal, but not a file that logrotate has replaced with a new one.
func TestOnRecreate(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	w, calls := newWriter(t, path, 0, 0), 0
	w.OnRecreate(func() { calls++ })
	if err := errors.Join(os.Remove(path), os.WriteFile(path, nil, 0o644), w.Recreate()); err != nil || calls != 0 {
		t.Errorf("after a replacement: got %d calls and the error %v, want none", calls, err)
	}
	if err := errors.Join(os.Remove(path), w.Recreate()); err != nil || calls != 1 {
		t.Errorf("after a removal: got %d calls and the error %v, want one call", calls, err)
	}
}

// TestRemovedLog checks that the next write recreates a removed log once its directory exists. A moved log is
// not recreated until Reopen.
func TestRemovedLog(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "logs")
	path := filepath.Join(dir, "log")
	do := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	do(os.Mkdir(dir, 0o755))
	w := newWriter(t, path, 0, 0)
	write := func(text string) error {
		w.lastCheck = time.Time{} // Pretend that checkInterval has passed.
		_, err := w.Write([]byte(text))
		return err
	}
	read := func(path string) string {
		t.Helper()
		text, err := os.ReadFile(path)
		do(err)
		return string(text)
	}
	do(write("lost"))
	do(os.Chmod(path, 0o600))
	do(os.Remove(path))
	do(write("one"))
	if got := read(path); got != "one" {
		t.Errorf("the new log has %q", got)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("the new log is %v, %v", info.Mode(), err)
	}
	do(os.RemoveAll(dir))
	for range 2 {
		if err := write("lost"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("written without a folder: %v", err)
		}
	}
	if _, err := w.Write([]byte("lost")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("written without a look, and without a folder: %v", err)
	}
	do(os.Mkdir(dir, 0o755))
	do(write("two"))
	do(os.Rename(path, path+".moved"))
	do(write("three"))
	if got := read(path + ".moved"); got != "twothree" {
		t.Errorf("the log that was moved has %q", got)
	}
}
