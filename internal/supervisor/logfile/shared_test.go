package logfile

import (
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Two Writers that take turns leave the same files as one Writer.
func TestSharedRotation(t *testing.T) {
	tests := []struct {
		name, path string // path is that of the second Writer.
		backups    [2]int
		want       string
	}{
		{name: "one path", path: "log", backups: [2]int{2, 2}, want: "log=g log.1=ef log.2=cd"},
		{name: "two spellings", path: "./log", backups: [2]int{2, 2}, want: "log=g log.1=ef log.2=cd"},
		{name: "a link", path: "link", backups: [2]int{2, 2}, want: "link=g log=g log.1=ef log.2=cd"},
		{name: "different backups", path: "log", backups: [2]int{2, 0}, want: "log=g log.1=ef log.2=cd"},
		{name: "no backups", path: "log", want: "log=g"},
	}
	for _, tt := range tests {
		dir := t.TempDir() + "/"
		if tt.path == "link" {
			mustSucceed(t, os.Symlink("log", dir+"link"))
		}
		writers := []*Writer{newWriter(t, dir+"log", 2, tt.backups[0]), newWriter(t, dir+tt.path, 2, tt.backups[1])}
		for i, text := range strings.Split("abcdefg", "") {
			write(t, writers[i%2], text)
		}
		if got := content(t, dir); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

// If one Writer changes the file, the other Writer follows.
func TestSharedChanges(t *testing.T) {
	due := time.Now()
	tests := map[string]struct {
		change func(first, second *Writer) error
		want   string
	}{
		"clear": {change: func(first, _ *Writer) error { return first.Clear() }, want: "log=cd"},
		"reopen": {want: "log=cd log.old=ab", change: func(first, _ *Writer) error {
			mustSucceed(t, os.Rename(first.path, first.path+".old"))
			return first.Reopen()
		}},
		"scheduled rotation": {want: "log=xcd log.1=ab", change: func(first, second *Writer) error {
			mustSucceed(t, first.Rotate(due))
			write(t, second, "x")
			return second.Rotate(due)
		}},
	}
	for name, tt := range tests {
		dir := t.TempDir() + "/"
		first, second := newWriter(t, dir+"log", 100, 5), newWriter(t, dir+"log", 100, 5)
		write(t, first, "a")
		write(t, second, "b")
		mustSucceed(t, tt.change(first, second))
		write(t, second, "c")
		write(t, first, "d")
		if got := content(t, dir); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

// Writers that come and go during frequent rotations lose nothing, and fill each file exactly.
func TestSharedConcurrently(t *testing.T) {
	const writers, runs, linesPerRun, maxBytes = 8, 20, 10, 400
	path := filepath.Join(t.TempDir(), "log")
	var group sync.WaitGroup
	for i := range writers {
		group.Go(func() {
			for run := range runs {
				w, err := New(path, maxBytes, 1000)
				if err != nil {
					t.Error(err)
					return
				}
				for n := range linesPerRun {
					if _, err := fmt.Fprintf(w, "%d-%03d-%03d\n", i, run, n); err != nil {
						t.Error(err)
					}
				}
				w.Close()
			}
		})
	}
	group.Wait()
	all := strings.Fields(lines(t, path))
	slices.Sort(all)
	if count, want := len(all), writers*runs*linesPerRun; count != want || len(slices.Compact(all)) != want {
		t.Errorf("got %d lines, want %d different ones", count, want)
	}
	rotated, _ := filepath.Glob(path + ".*")
	for _, name := range rotated {
		if data, _ := os.ReadFile(name); len(data) != maxBytes {
			t.Errorf("%s has %d bytes", name, len(data))
		}
	}
}

func TestHangingFileBlocksNoOtherFile(t *testing.T) {
	dir := t.TempDir() + "/"
	hanging, began, released := newWriter(t, dir+"hanging", 1, 1), make(chan bool), make(chan bool)
	hanging.SetWriteFunc(func(*os.File, []byte) (int, error) {
		close(began)
		<-released
		return 0, nil
	})
	go hanging.Write([]byte("a"))
	<-began
	write(t, newWriter(t, dir+"other", 1, 1), "b", "c")
	close(released)
}

// The lines that follow a truncation get new times, also those that are written before the Writer notices it.
func TestMarksAfterTruncation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir() + "/"
		m := OpenTimeIndex(dir+"marks", slog.New(slog.DiscardHandler))
		defer m.Close()
		w := newWriter(t, dir+"log", 0, 0)
		writeAfter := func(pause time.Duration) {
			time.Sleep(pause)
			_, err := w.WriteFrom(Origin{Index: m.ForLog(w.path), PID: 1}, []byte("line\n"))
			mustSucceed(t, err)
		}
		for range 3 {
			writeAfter(time.Hour)
		}
		truncated := time.Now()
		mustSucceed(t, os.Truncate(w.path, 0))
		writeAfter(checkInterval / 2)
		writeAfter(time.Hour)
		want := []Mark{markAt(w.key.id, 0, truncated, 1), markAt(w.key.id, 5, time.Now(), 1)}
		isSame := func(a, b Mark) bool { return a.Offset == b.Offset && a.Time.Equal(b.Time) }
		if got := m.Read(w.path)[w.key.id]; !slices.EqualFunc(got, want, isSame) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// A mark that covers the output of a dropped one must not claim it for its own author.
func TestThinnedMarksNameNoWrongAuthor(t *testing.T) {
	a, b := AuthorOf("a", "stdout"), AuthorOf("b", "stdout")
	marks := make([]Mark, 12)
	for i, author := range []Author{a, a, a, AuthorOf("a", "stderr"), a, b} {
		marks[i].Author = author
	}
	got := thinMarks(marks)
	isEitherStream := got[1].Author.Process() == a.Process() && got[1].Author.Stream() == ""
	if got[0].Author != a || !isEitherStream || !got[2].Author.IsSeveral() {
		t.Errorf("got %v", got[:3])
	}
}

// Thinning must not give an author to output that had no mark.
func TestThinnedMarksCoverNoUnmarkedOutput(t *testing.T) {
	marks := make([]Mark, 8)
	for i := range marks {
		marks[i] = Mark{Offset: int64(10 * i), End: int64(10*i + 10), Author: AuthorOf("a", "stdout")}
	}
	marks[0].End, marks[3].End = 5, 35
	got := thinMarks(marks)
	if got[0].Author != 0 || got[1].Author == 0 || !got[1].Covers(34) || got[1].Covers(35) {
		t.Errorf("got %v", got[:2])
	}
}

func TestMarksFormatIsStable(t *testing.T) {
	const (
		author = "0000000000000000" + "f21e724819e1a05e" + "0000000000000000" + "2a00000000000000"
		bounds = "0000000000000000" + "2000000000000000" + "8000000000000000" + "ffffffffffffffff"
		mark   = "0700000000000000" + "1000000000000000" + "0001000000000000" + "2a00000000000000"
	)
	// Release 0.6 wrote only the marks themselves.
	web := AuthorOf("web", "stderr")
	for stored, by := range map[string]Author{mark: 0, author + mark: web, author + bounds + mark: web} {
		data, err := hex.DecodeString(stored)
		mustSucceed(t, err)
		name := filepath.Join(t.TempDir(), "times")
		mustSucceed(t, os.WriteFile(name, append([]byte("/log\n"), data...), 0o600))
		want := []Mark{{File: 7, Offset: 16, Time: time.UnixMicro(256), PID: 42, Author: by}}
		if strings.Contains(stored, bounds) {
			want[0].End, want[0].Changed = 32, time.UnixMicro(128)
		}
		if got := readMarks(name, "/log"); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if got := hex.EncodeToString(encodeMarks(nil, want)); by != 0 && got != stored {
			t.Errorf("got %s, want %s", got, stored)
		}
	}
}
