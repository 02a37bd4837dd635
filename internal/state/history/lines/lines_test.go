package lines

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

func newFile(t *testing.T) *File {
	f := &File{Path: filepath.Join(t.TempDir(), "x.jsonl"), MaxBuffered: 3, Log: slog.New(slog.DiscardHandler)}
	t.Cleanup(func() { f.Close() })
	return f
}

// content returns the lines of a file, the newest first.
func content(f *File) string {
	var all []string
	for line := range f.Backward() {
		all = append(all, strings.TrimSuffix(string(line), "\n"))
	}
	return strings.Join(all, " ")
}

func add(t *testing.T, f *File, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := f.Append([]byte(name + "\n")); err != nil {
			t.Fatal(err)
		}
	}
}

func expect(t *testing.T, f *File, want string) {
	t.Helper()
	if got := content(f); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestTorn checks that a partial line left by a power failure is overwritten.
func TestTorn(t *testing.T) {
	f := newFile(t)
	if err := os.WriteFile(f.Path, []byte("a\nb\nhal"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, f, "b a")
	add(t, f, "c")
	expect(t, f, "c b a")
	if data, err := os.ReadFile(f.Path); err != nil || string(data) != "a\nb\nc\n" {
		t.Errorf("%q, %v", data, err)
	}
}

// TestHeld checks that the newest lines stay readable while writes fail, and are written first once there is
// space.
func TestHeld(t *testing.T) {
	f := newFile(t)
	add(t, f, "a")
	path := f.Path
	f.Close()
	f.Path = "/dev/full"
	for _, name := range []string{"b", "c", "d", "e"} {
		if err := f.Append([]byte(name + "\n")); !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
	expect(t, f, "e d c")
	f.Path = path
	f.mu.Lock()
	f.file.Close()
	f.file = nil
	f.mu.Unlock()
	add(t, f, "f")
	expect(t, f, "f e d c a")
	expect(t, &File{Path: path}, "f e d c a")
}

// TestRemoved checks that writing continues after the file was deleted or truncated.
func TestRemoved(t *testing.T) {
	f := newFile(t)
	add(t, f, "a", "b", "c")
	if err := os.Truncate(f.Path, 3); err != nil {
		t.Fatal(err)
	}
	add(t, f, "d")
	expect(t, f, "d a")
	if err := os.Remove(f.Path); err != nil {
		t.Fatal(err)
	}
	add(t, f, "e")
	expect(t, f, "e")
}

func TestKeep(t *testing.T) {
	f := newFile(t)
	add(t, f, "a", "b", "c", "d", "e")
	reader := f.Select(func([]byte) (take, more bool) { return true, true })
	var read []string
	for line := range reader {
		if read = append(read, string(line[:1])); len(read) == 1 {
			if err := f.Compact(func(line []byte) bool { return line[0]%2 == 0 }); err != nil {
				t.Fatal(err)
			}
		}
	}
	if !slices.Equal(read, []string{"a", "b", "c", "d", "e"}) {
		t.Errorf("a reader that has begun got %q", read)
	}
	add(t, f, "f")
	expect(t, f, "f d b")
	if err := os.MkdirAll(f.Path+".tmp/in the way", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := f.Compact(func(line []byte) bool { return line[0] == 'f' }); err == nil {
		t.Error("no error")
	}
	add(t, f, "g")
	expect(t, f, "g f d b")
}

func TestLock(t *testing.T) {
	f := newFile(t)
	if err := f.Lock(); err != nil {
		t.Fatal(err)
	}
	add(t, f, "a", "b")
	if err := f.Compact(func(line []byte) bool { return line[0] == 'b' }); err != nil {
		t.Fatal(err)
	}
	other := &File{Path: f.Path}
	if err := other.Lock(); !errors.Is(err, disk.ErrInUse) {
		t.Errorf("got %v", err)
	}
	f.Close()
	if err := other.Lock(); err != nil {
		t.Error(err)
	}
	other.Close()
}

// TestBackward reads lines of many lengths, which start and end anywhere relative to the read chunks.
func TestBackward(t *testing.T) {
	chance := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		f := newFile(t)
		var want []string
		for i := range 1 + chance.IntN(40) {
			line := fmt.Sprint(i, strings.Repeat("x", chance.IntN([]int{10, chunkSize, 3 * chunkSize}[chance.IntN(3)])))
			want = append(want, line)
		}
		if err := os.WriteFile(f.Path, []byte(strings.Join(want, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		slices.Reverse(want)
		if content(f) != strings.Join(want, " ") {
			t.Errorf("%d lines are not as they were", len(want))
		}
	}
}

// TestLongest checks that an overlong line is skipped and not held in memory.
func TestLongest(t *testing.T) {
	slowtest.SkipIfShort(t)
	f := newFile(t)
	add(t, f, "a")
	if err := os.Truncate(f.Path, 3*maxLineSize); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(f.Path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteString("\nb\n"); err != nil {
		t.Fatal(err)
	}
	expect(t, &File{Path: f.Path}, "b a")
}

// TestEntries checks that the newest value of each key is kept and that the file stays bounded, on disk and in
// memory.
func TestEntries(t *testing.T) {
	for _, path := range []string{"", newFile(t).Path} {
		f := &File{Path: path, MaxBuffered: 1 << 20, NewFilter: NewestEntries, Log: slog.New(slog.DiscardHandler)}
		for i := range 10_000 {
			var value any = fmt.Sprint(i, strings.Repeat("x", 100))
			if i%10 == 9 {
				value = nil
			}
			line, err := EncodeEntry(fmt.Sprint("k", i%10), value)
			if err == nil {
				err = f.Append(line)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		newest, values, size := Newest(), 0, 0
		for line := range f.Backward() {
			size += len(line)
			if e, isCurrent := newest(line); isCurrent {
				values++
				if !bytes.Contains(e.Value, []byte(fmt.Sprint(999, strings.TrimPrefix(e.Key, "k")))) {
					t.Errorf("%s is %s", e.Key, e.Value)
				}
			}
		}
		if values != 9 || size > 2*minGrowth {
			t.Errorf("%d values in %d bytes", values, size)
		}
		f.Close()
	}
}

func TestSeal(t *testing.T) {
	line := Seal([]byte(`{"a":1}`))
	var v struct{ A int }
	if err := Unseal(line, &v); err != nil || v.A != 1 {
		t.Fatalf("%s: %v", line, err)
	}
	for i := range line {
		damaged := bytes.Clone(line)
		damaged[i] ^= 1
		if HasValidChecksum(damaged) || HasValidChecksum(line[:i]) {
			t.Errorf("damage at %d is not found", i)
		}
	}
}

// TestBackground checks that requests made before a call starts share that call, and that a reader does not
// wait forever for a hung disk.
func TestBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls, answer := 0, make(chan error)
		b := NewBackground(func() error { calls++; return <-answer })
		begin := time.Now()
		b.Schedule(time.Minute)
		b.Schedule(time.Second)
		time.Sleep(time.Minute + time.Second)
		for range 10 {
			b.RunWithTimeout()
			b.Schedule(0)
		}
		synctest.Wait()
		if took := time.Since(begin); calls != 1 || took != time.Minute+time.Second+10*runTimeout {
			t.Errorf("%d calls after %v", calls, took)
		}
		answer <- nil
		go func() { answer <- io.EOF }()
		if err := b.RunNow(t.Context()); err != io.EOF || calls != 2 {
			t.Errorf("%d calls, %v", calls, err)
		}
	})
}
