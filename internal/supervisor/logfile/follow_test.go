package logfile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// following runs a Follow and collects what it emits.
type following struct {
	t      *testing.T
	chunks chan string
	got    string
	result chan error
	cancel context.CancelFunc
}

func openAndFollow(ctx context.Context, path string, back int64, emit func([]byte) error) error {
	f, err := Open(path, back)
	if err != nil {
		return err
	}
	return f.Follow(ctx, emit)
}

func follow(t *testing.T, path string, back int64) *following {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	f := &following{t: t, chunks: make(chan string), result: make(chan error, 1), cancel: cancel}
	go func() {
		f.result <- openAndFollow(ctx, path, back, func(data []byte) error {
			select {
			case f.chunks <- string(data):
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	t.Cleanup(cancel)
	return f
}

// expect waits until exactly the text has been emitted since the last expect.
func (f *following) expect(want string) {
	f.t.Helper()
	deadline := time.After(time.Minute)
	for f.got = ""; f.got != want; {
		select {
		case chunk := <-f.chunks:
			f.got += chunk
			if !strings.HasPrefix(want, f.got) {
				f.t.Fatalf("emitted %q, want %q", f.got, want)
			}
		case err := <-f.result:
			f.t.Fatalf("ended with %v after %q, want %q", err, f.got, want)
		case <-deadline:
			f.t.Fatalf("emitted %q within 10 s, want %q", f.got, want)
		}
	}
}

func (f *following) end() {
	f.t.Helper()
	f.cancel()
	select {
	case err := <-f.result:
		if !errors.Is(err, context.Canceled) {
			f.t.Errorf("ended with %v", err)
		}
	case <-time.After(time.Minute):
		f.t.Error("does not end with its context")
	}
}

func TestFollowStart(t *testing.T) {
	path := logWith(t, text)
	for back, want := range map[int64]int64{0: 30, -5: 30, 1: 29, 30: 0, 1024: 0} {
		f, err := Open(path, back)
		if err != nil || f.at.Offset != want {
			t.Fatalf("back %d: starts at %+v, %v; want %d", back, f, err, want)
		}
		f.close()
	}
	f := follow(t, path, 4)
	f.expect("6789")
	f.end()
}

func TestFollowGrowth(t *testing.T) {
	path := logWith(t, "")
	w := newWriter(t, path, 0, 0)
	write(t, w, "start ")
	f := follow(t, path, 1024)
	f.expect("start ")
	for _, text := range []string{"a", "line\n", strings.Repeat("x", 100_000), "", "\x00\xff", "end"} {
		write(t, w, text)
		f.expect(text)
	}
	f.end()
}

// Nothing is lost or doubled when the log is rotated, also when the last bytes of the old file were not read yet.
func TestFollowRotation(t *testing.T) {
	path := logWith(t, "")
	w := newWriter(t, path, 10, 3)
	write(t, w, "1")
	f := follow(t, path, 1024)
	f.expect("1")
	for _, text := range []string{"0123456789", "abc", "defghijklm", "nop"} {
		write(t, w, text)
		f.expect(text)
	}
	f.end()
	if _, err := os.Stat(path + ".2"); err != nil {
		t.Errorf("the log was not rotated twice: %v", err)
	}
}

// A slow reader gets all files that were rotated meanwhile, in their order.
func TestFollowSlowly(t *testing.T) {
	path := logWith(t, "")
	w := newWriter(t, path, 10, 5)
	write(t, w, "1")
	f := follow(t, path, 1024)
	f.expect("1")
	all := "0123456789"
	write(t, w, all) // The reader is blocked on this data.
	for i := range 4 {
		text := strings.Repeat(string(rune('a'+i)), 10)
		write(t, w, text)
		all += text
	}
	f.expect(all)
	f.end()
}

// A client that reconnects resumes in the same file, even if the file has been rotated or compressed.
func TestOpenAt(t *testing.T) {
	for name, tt := range map[string]struct {
		meanwhile func(w *Writer)
		want      string
	}{
		"nothing":       {func(*Writer) {}, "more new"},
		"a rotation":    {func(w *Writer) { rename(t, w, 1) }, "more new"},
		"three":         {func(w *Writer) { rename(t, w, 3) }, "more 1 2 new"},
		"a compression": {func(w *Writer) { rename(t, w, 2); compress(t, w.path) }, "more 1 new"},
		"all gone":      {func(w *Writer) { rename(t, w, 3); remove(t, w.path+".3") }, "1 2 new"},
		"cleared": {func(w *Writer) {
			if err := w.Clear(); err != nil {
				t.Fatal(err)
			}
		}, "new"},
	} {
		t.Run(name, func(t *testing.T) {
			path := logWith(t, "old ")
			before := time.Now().Add(-time.Hour)
			if err := errors.Join(os.Rename(path, path+".1"), os.Chtimes(path+".1", before, before)); err != nil {
				t.Fatal(err)
			}
			w := newWriter(t, path, 0, 5)
			write(t, w, "read ")
			file := openHistory(t, path).Files()[0].ID
			since := time.Now().Add(-time.Second)
			write(t, w, "more ")
			tt.meanwhile(w)
			write(t, w, "new")
			f, err := OpenAt(path, Position{File: file, Offset: 5}, since)
			if err != nil {
				t.Fatal(err)
			}
			got, enough := "", errors.New("enough")
			err = f.Follow(t.Context(), func(data []byte) error {
				if got += string(data); strings.HasSuffix(got, "new") {
					return enough
				}
				return nil
			})
			if got != tt.want || err != enough {
				t.Errorf("%q, %v; want %q", got, err, tt.want)
			}
		})
	}
}

// rename rotates a log the given number of times, and writes a number into each new file.
func rename(t *testing.T, w *Writer, times int) {
	t.Helper()
	for i := range times {
		if i > 0 {
			write(t, w, fmt.Sprint(i)+" ")
		}
		if err := w.Rotate(time.Now()); err != nil {
			t.Fatal(err)
		}
	}
}

// compress compresses all old files of a log.
func compress(t *testing.T, path string) {
	t.Helper()
	c := NewCompressor(slog.New(slog.DiscardHandler))
	defer c.Close()
	if err := c.compressAll(path); err != nil {
		t.Fatal(err)
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

func TestFollowTruncation(t *testing.T) {
	path := logWith(t, "")
	w := newWriter(t, path, 0, 0)
	write(t, w, "one")
	f := follow(t, path, 1024)
	f.expect("one")
	if err := os.Truncate(path, 0); err != nil {
		t.Fatal(err)
	}
	f.expect(Truncated)
	write(t, w, "four")
	f.expect("four")
	if err := os.Truncate(path, 2); err != nil {
		t.Fatal(err)
	}
	f.expect(Truncated + "fo")
	f.end()
}

func TestFollowReplacement(t *testing.T) {
	path := logWith(t, "")
	w := newWriter(t, path, 0, 0)
	write(t, w, "one")
	f := follow(t, path, 1024)
	f.expect("one")
	if err := w.Clear(); err != nil { // removed and created again
		t.Fatal(err)
	}
	write(t, w, "two")
	f.expect("two")
	if err := os.Rename(path, path+".old"); err != nil {
		t.Fatal(err)
	}
	write(t, w, "three")
	f.expect("three")
	if err := w.Reopen(); err != nil {
		t.Fatal(err)
	}
	write(t, w, "four")
	f.expect("four")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path+".new", []byte("five"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
	f.expect("five")
	f.end()
}

// The target of a link is followed, whether it is the target that is replaced or the link.
func TestFollowLink(t *testing.T) {
	target := logWith(t, "one")
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(target, link); err != nil {
		t.Fatal(err)
	}
	f := follow(t, link, 1024)
	f.expect("one")
	if err := errors.Join(os.Rename(target, target+".1"), os.WriteFile(target, []byte("two"), 0o600)); err != nil {
		t.Fatal(err)
	}
	f.expect("two")
	other := logWith(t, "three")
	if err := errors.Join(os.Symlink(other, link+".new"), os.Rename(link+".new", link)); err != nil {
		t.Fatal(err)
	}
	f.expect("three")
	f.end()
}

func TestFollowErrors(t *testing.T) {
	path := logWith(t, text)
	if err := openAndFollow(t.Context(), path+".gone", 0, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
	if err := openAndFollow(t.Context(), filepath.Dir(path), 0, nil); err == nil {
		t.Error("a folder is followed")
	}
	wrong := errors.New("the client is gone")
	if err := openAndFollow(t.Context(), path, 10, func([]byte) error { return wrong }); err != wrong {
		t.Errorf("error of emit: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := openAndFollow(ctx, path, 10, func([]byte) error { t.Error("emits"); return nil }); !errors.Is(err,
		context.Canceled) {
		t.Errorf("context that has ended: %v", err)
	}
}
