package logfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// historyOf writes the files of a log, newest first and one hour apart. Names that end in .gz are compressed.
func historyOf(t testing.TB, files ...string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "log")
	changed := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for i, text := range files {
		name := path
		if i > 0 {
			name = fmt.Sprintf("%s.%d", path, i)
		}
		data := []byte(text)
		if text, isPacked := strings.CutPrefix(text, "gz:"); isPacked {
			data, name = pack(t, text), name+".gz"
		}
		if err := errors.Join(os.WriteFile(name, data, 0o600), os.Chtimes(name, changed, changed)); err != nil {
			t.Fatal(err)
		}
		changed = changed.Add(-time.Hour)
	}
	return path
}

func pack(t testing.TB, text string) []byte {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func openHistory(t testing.TB, path string) *History {
	t.Helper()
	h, err := OpenHistory(path)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// collect returns the texts of lines, and where they begin.
func collect(t testing.TB, lines iter.Seq2[Line, error]) (texts []string, places []Position) {
	t.Helper()
	for l, err := range lines {
		if err != nil {
			t.Fatal(err)
		}
		texts, places = append(texts, string(l.Text)), append(places, l.Position)
	}
	return texts, places
}

// same checks that a span has the same lines in both directions, and returns them.
func same(t testing.TB, h *History, s Span) (texts []string, places []Position) {
	t.Helper()
	texts, places = collect(t, h.Lines(s))
	back, backPlaces := collect(t, h.LinesBack(s))
	slices.Reverse(back)
	slices.Reverse(backPlaces)
	if !slices.Equal(texts, back) || !slices.Equal(places, backPlaces) {
		t.Fatalf("%d lines, and %d backwards: %.300q, %.300q", len(texts), len(back), texts, back)
	}
	return texts, places
}

func TestHistory(t *testing.T) {
	path := historyOf(t, "six\nseven", "four\r\n\nfive\n", "gz:two\nthree\n", "one\n")
	h := openHistory(t, path)
	all := []string{"one", "two", "three", "four", "", "five", "six", "seven"}
	texts, places := same(t, h, Span{})
	if !slices.Equal(texts, all) {
		t.Fatalf("%q", texts)
	}
	for i, from := range places { // every span between two lines
		for j, to := range places {
			texts, _ := same(t, h, Span{from, to})
			if want := all[min(i, j):j]; !slices.Equal(texts, want) {
				t.Errorf("from %d to %d: %q", i, j, texts)
			}
		}
	}
	for l, err := range h.LinesBack(Span{}) {
		if err != nil || string(l.Text) != "seven" {
			t.Errorf("%q, %v", l.Text, err)
		}
		break
	}
	// Files renamed after OpenHistory are found again, and deleted files are skipped.
	for i := 3; i >= 0; i-- {
		for _, end := range []string{"", ".gz"} {
			os.Rename(numbered(path, i)+end, numbered(path, i+1)+end) // Most of these files do not exist.
		}
	}
	if texts, _ := same(t, h, Span{}); !slices.Equal(texts, all) {
		t.Errorf("after a rotation: %q", texts)
	}
	if err := os.Remove(path + ".4"); err != nil {
		t.Fatal(err)
	}
	for _, h := range []*History{h, openHistory(t, path)} {
		if texts, _ := same(t, h, Span{}); !slices.Equal(texts, all[1:]) {
			t.Errorf("after the oldest file has gone: %q", texts)
		}
	}
	h = openHistory(t, path)
	if texts, _ := same(t, h, Span{From: places[0]}); !slices.Equal(texts, all[1:]) {
		t.Errorf("from a file that has gone: %q", texts)
	}
	if texts, _ := same(t, h, Span{To: places[0]}); len(texts) > 0 {
		t.Errorf("up to a file that has gone: %q", texts)
	}
}

func TestHistoryErrors(t *testing.T) {
	dir := t.TempDir()
	if _, err := OpenHistory(filepath.Join(dir, "log")); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	if _, err := OpenHistory(dir); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Error(err)
	}
	if texts, _ := same(t, openHistory(t, os.DevNull), Span{}); len(texts) > 0 {
		t.Errorf("%q", texts)
	}
	path := historyOf(t, "new\n", "gz:old\n")
	if err := os.WriteFile(path+".1.gz", []byte("this is not packed"), 0o600); err != nil {
		t.Fatal(err)
	}
	var got []string
	for l, err := range openHistory(t, path).LinesBack(Span{}) {
		if err != nil {
			got = append(got, err.Error())
		} else {
			got = append(got, string(l.Text))
		}
	}
	if want := []string{"new", path + ".1.gz: gzip: invalid header"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// This test reads lines with lengths near blockSize and MaxLine, in both directions, plain and compressed.
func TestLongLines(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var want []string
	for _, n := range []int{0, 1, blockSize - 1, blockSize, blockSize + 1, 0, 2 * blockSize, 3*blockSize - 7,
		MaxLine - 1, MaxLine, 5, 0} {
		line := make([]byte, n)
		for i := range line {
			line[i] = 'a' + byte(random.IntN(26))
		}
		want = append(want, string(line))
	}
	for range 3000 {
		want = append(want, want[2][:random.IntN(300)])
	}
	for _, end := range []string{"\n", "\nx"} {
		text := strings.Join(want, "\n") + end
		lines := want
		if end != "\n" {
			lines = append(slices.Clip(want), "x")
		}
		for _, kind := range []string{"", "gz:"} {
			files := []string{"", kind + text}
			if texts, _ := same(t, openHistory(t, historyOf(t, files...)), Span{}); !slices.Equal(texts, lines) {
				t.Errorf("%q %q: %d lines", end, kind, len(texts))
			}
		}
	}
	// A line longer than MaxLine is split into parts that add up to the whole line.
	long := strings.Repeat("0123456789", MaxLine/4)
	h := openHistory(t, historyOf(t, "a\n"+long+"\nb\n"))
	for name, lines := range map[string]iter.Seq2[Line, error]{
		"forwards":  h.Lines(Span{}),
		"backwards": h.LinesBack(Span{}),
	} {
		texts, places := collect(t, lines)
		if name == "backwards" {
			slices.Reverse(texts)
			slices.Reverse(places)
		}
		if got := strings.Join(texts, ""); got != "a"+long+"b" || len(texts) != 5 ||
			places[4].Offset != int64(len(long))+3 {
			t.Errorf("%s: %d pieces of %d bytes at %v", name, len(texts), len(got), places)
		}
	}
}

// A compressed file that is larger than the in-memory window can be read backwards too.
func TestPacked(t *testing.T) {
	slowtest.SkipIfShort(t)
	var text strings.Builder
	for i := 0; text.Len() < gzipWindow*5/2; i++ {
		fmt.Fprintf(&text, "line %d\n", i)
	}
	h := openHistory(t, historyOf(t, "", "gz:"+text.String()))
	at := int64(text.Len())
	for l, err := range h.LinesBack(Span{}) {
		if at -= int64(len(l.Text)) + 1; err != nil || l.Offset != at ||
			string(l.Text) != text.String()[at:at+int64(len(l.Text))] {
			t.Fatalf("%q at %d, wanted at %d: %v", l.Text, l.Offset, at, err)
		}
	}
	if at != 0 {
		t.Errorf("%d bytes are missing", at)
	}
}

// Between finds a time range whether all or only some lines have timestamps, in one file or in three.
func TestBetween(t *testing.T) {
	var all []string
	var times []time.Time
	begin := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for i := range 8640 {
		at := begin.Add(time.Duration(i) * 10 * time.Second)
		all, times = append(all, at.Format("2006-01-02T15:04:05Z")+" request"), append(times, at)
		if i%3 == 0 {
			all, times = append(all, "\tand its trace"), append(times, at)
		}
	}
	write := func(cuts ...int) *History {
		path := filepath.Join(t.TempDir(), "log")
		to := len(all)
		for n, from := range append(cuts, 0) {
			name := path
			if n > 0 {
				name = fmt.Sprintf("%s.%d", path, n)
			}
			err := os.WriteFile(name, []byte(strings.Join(all[from:to], "\n")+"\n"), 0o600)
			if err := errors.Join(err, os.Chtimes(name, times[to-1], times[to-1])); err != nil {
				t.Fatal(err)
			}
			to = from
		}
		return openHistory(t, path)
	}
	for name, h := range map[string]*History{"one file": write(), "three files": write(9000, 500)} {
		for _, span := range [][2]time.Duration{
			{0, 24 * time.Hour},
			{time.Hour, 2 * time.Hour},
			{time.Hour + time.Second, time.Hour + 11*time.Second},
			{0, time.Second},
			{5 * time.Hour, 4 * time.Hour},
			{-time.Hour, 10 * time.Minute},
			{23*time.Hour + 59*time.Minute, 30 * time.Hour},
			{25 * time.Hour, 26 * time.Hour},
		} {
			since, until := begin.Add(span[0]), begin.Add(span[1])
			s, exact := h.Between(since, until)
			if !exact {
				t.Errorf("%s, %v: by the times of files", name, span)
			}
			var want []string
			for i, at := range times {
				if !at.Before(since) && at.Before(until) {
					want = append(want, all[i])
				}
			}
			if texts, _ := same(t, h, s); !slices.Equal(texts, want) {
				t.Errorf("%s, %v: %d lines, wanted %d: %.200q", name, span, len(texts), len(want), texts)
			}
		}
	}
	if s, exact := write().Between(time.Time{}, time.Time{}); s != (Span{}) || !exact {
		t.Errorf("%v %v", s, exact)
	}
}

// Lines without timestamps are selected by their files' modification times: 12:00, 11:00 and 10:00.
func TestBetweenFiles(t *testing.T) {
	slowtest.SkipIfShort(t)
	big := strings.Repeat("the same again\n", maxUnstamped/5)
	for name, h := range map[string]*History{"small": openHistory(t, historyOf(t, "three\n", "two\n", "one\n")),
		"large": openHistory(t, historyOf(t, "three\n"+big, "two\n"+big, "one\n"+big))} {
		for _, tt := range []struct{ since, until, want string }{
			{"", "", "one two three"},
			{"11:30", "", "three"},
			{"10:30", "", "two three"},
			{"09:30", "", "one two three"},
			{"12:30", "", ""},
			{"", "09:30", "one"},
			{"", "10:30", "one two"},
			{"", "11:30", "one two three"},
			{"10:20", "10:40", "two"},
			{"10:30", "11:30", "two three"},
		} {
			clock := func(text string) (at time.Time) {
				if text != "" {
					at, _ = time.Parse("2006-01-02 15:04", "2026-03-01 "+text)
				}
				return at
			}
			s, exact := h.Between(clock(tt.since), clock(tt.until))
			if exact != (tt.since+tt.until == "" || tt.since == "12:30") {
				t.Errorf("%s, %s to %s: %v", name, tt.since, tt.until, exact)
			}
			texts, _ := same(t, h, s)
			texts = slices.DeleteFunc(texts, func(s string) bool { return s == "the same again" })
			if got := strings.Join(texts, " "); got != tt.want {
				t.Errorf("%s, %s to %s: %s, wanted %s", name, tt.since, tt.until, got, tt.want)
			}
		}
	}
}

func FuzzLines(f *testing.F) {
	f.Add([]byte("one\n\ntwo\r\nthree"), int64(3), int64(9))
	f.Add([]byte("\n\n\n"), int64(0), int64(2))
	f.Fuzz(func(t *testing.T, data []byte, from, to int64) {
		path := filepath.Join(t.TempDir(), "log")
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		h := openHistory(t, path)
		texts, _ := same(t, h, Span{})
		want := strings.Split(strings.TrimSuffix(string(data), "\n"), "\n")
		for i, line := range want {
			want[i] = strings.TrimSuffix(line, "\r")
		}
		if len(data) == 0 {
			want = nil
		}
		if !slices.Equal(texts, want) {
			t.Errorf("%q, wanted %q", texts, want)
		}
		id := h.Files()[0].ID
		// The iteration must terminate for any offsets.
		for range h.LinesBack(Span{Position{id, from}, Position{id, to}}) {
		}
	})
}

// BenchmarkLines reads 50 MB in lines of 100 bytes.
func BenchmarkLines(b *testing.B) {
	h := openHistory(b, historyOf(b, strings.Repeat(strings.Repeat("x", 99)+"\n", 500_000)))
	for name, lines := range map[string]func(Span) iter.Seq2[Line, error]{"forwards": h.Lines,
		"backwards": h.LinesBack} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(50_000_000)
			b.ReportAllocs()
			for b.Loop() {
				for range lines(Span{}) {
				}
			}
		})
	}
}
