package output

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

var begin = time.UnixMicro(1_700_000_000_000_000)

// lab holds test logs that are written at controlled times.
type lab struct {
	t       *testing.T
	dir     string
	marks   *logfile.TimeIndex
	writers map[string]*logfile.Writer
	logs    Logs
}

func newLab(t *testing.T) *lab {
	dir := t.TempDir()
	l := &lab{
		t:       t,
		dir:     dir,
		marks:   logfile.OpenTimeIndex(filepath.Join(dir, "times"), slog.New(slog.DiscardHandler)),
		writers: map[string]*logfile.Writer{},
	}
	l.logs = Logs{Node: "n1", Marks: l.marks}
	return l
}

// write simulates a process writing text at ms milliseconds after the start.
func (l *lab) write(name string, ms int, text string) {
	l.t.Helper()
	w := l.writers[name]
	if w == nil {
		path := filepath.Join(l.dir, name)
		var err error
		if w, err = logfile.New(path, 1000, 3); err != nil {
			l.t.Fatal(err)
		}
		l.t.Cleanup(func() { w.Close() })
		l.writers[name] = w
		l.logs.Sources = append(l.logs.Sources, Source{Name: name, Stream: "stdout", Path: path})
	}
	file, err := os.Open(w.Path())
	if err != nil {
		l.t.Fatal(err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		l.t.Fatal(err)
	}
	at := begin.Add(time.Duration(ms) * time.Millisecond)
	// Content that no mark covers dates from the start.
	mark := logfile.Mark{File: logfile.ID(file), Offset: info.Size(), Time: at, PID: 7, Changed: begin}
	l.marks.ForLog(w.Path()).Add(mark)
	if _, err := w.Write([]byte(text)); err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) read(q Query) string {
	l.t.Helper()
	var all []string
	err := l.logs.Each(l.t.Context(), q, func(line *Line) error {
		all = append(all, line.Name+":"+line.Text)
		return nil
	})
	if err != nil {
		l.t.Fatal(err)
	}
	return strings.Join(all, " ")
}

func TestEach(t *testing.T) {
	l := newLab(t)
	if err := os.WriteFile(filepath.Join(l.dir, "b"), []byte("before\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	l.write("a", 10, "1\n2\n")
	l.write("b", 20, "3\n")
	l.write("a", 30, "4\n")
	l.write("c", 40, "5\nopen")
	l.logs.Sources = append(l.logs.Sources, Source{
		Name:   "none",
		Stream: "stderr",
		Path:   filepath.Join(l.dir, "none"),
	}, Source{Name: "mute", Stream: "stdout"},
		Source{Name: "console", Stream: "stdout", Path: "/dev/stdout"},
		Source{Name: "full", Stream: "stdout", Path: "/dev/full"})
	at := func(ms int) time.Time { return begin.Add(time.Duration(ms) * time.Millisecond) }
	for _, tt := range []struct {
		q    Query
		want string
	}{
		{Query{Limit: -1}, "b:before a:1 a:2 b:3 a:4 c:5 c:open"},
		{Query{Limit: 100}, "b:before a:1 a:2 b:3 a:4 c:5 c:open"},
		{Query{Limit: 3}, "a:4 c:5 c:open"},
		{Query{Limit: 0}, ""},
		{Query{Limit: -1, Names: []string{"!a"}}, "b:before b:3 c:5 c:open"},
		{Query{Limit: 1, Names: []string{"a", "b"}, Grep: pattern.NewMatcher(regexp.MustCompile("[13]"))}, "b:3"},
		{Query{Limit: -1, Since: at(20)}, "b:3 a:4 c:5 c:open"},
		{Query{Limit: -1, Since: at(11), Until: at(30)}, "b:3 a:4"},
		{Query{Limit: 9, Until: at(10)}, "b:before a:1 a:2"},
		{Query{Limit: -1, Stream: "stderr"}, ""},
	} {
		if got := l.read(tt.q); got != tt.want {
			t.Errorf("%+v: %s, want %s", tt.q, got, tt.want)
		}
	}
}

// TestRotated checks that lines in rotated files are found, even if the query starts in the middle of such a
// file.
func TestRotated(t *testing.T) {
	l := newLab(t)
	var want []string
	for i := range 300 {
		name := []string{"a", "b"}[i%2]
		l.write(name, 10*i, fmt.Sprintf("line %03d\n", i))
		want = append(want, fmt.Sprintf("%s:line %03d", name, i))
	}
	if old, err := filepath.Glob(filepath.Join(l.dir, "a.*")); err != nil || len(old) < 1 {
		t.Fatalf("%v, %v", old, err)
	}
	for _, most := range []int{-1, 1000} {
		if got := l.read(Query{Limit: most}); got != strings.Join(want, " ") {
			t.Errorf("%d: %s", most, got)
		}
	}
	if got := l.read(Query{Limit: -1, Since: begin.Add(2500 * time.Millisecond)}); got != strings.Join(want[250:], " ") {
		t.Errorf("since: %s", got)
	}
}

// TestLongestLine checks that a line of maximum length stays unsplit in every log format.
func TestLongestLine(t *testing.T) {
	long := strings.Repeat("\x01", logfile.MaxLine)
	for name, format := range map[string]*logfile.Format{
		"raw":  nil,
		"time": logfile.NewTimeFormat(),
		"json": logfile.NewJSONFormat(logfile.Entry{Name: "a", Stream: "stdout"}),
	} {
		text := []byte(long + "\n")
		if format != nil {
			text = format.Append(nil, begin, []byte(long))
		}
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, append(text, text...), 0o600); err != nil {
			t.Fatal(err)
		}
		logs := Logs{Node: "n1", Sources: []Source{{Name: "a", Stream: "stdout", Path: path, Formatted: format != nil}}}
		for _, most := range []int{-1, 5} {
			var sizes []int
			if err := logs.Each(t.Context(), Query{Limit: most}, func(l *Line) error {
				sizes = append(sizes, len(l.Text))
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			if len(sizes) != 2 || sizes[0] != len(long) || sizes[1] != len(long) {
				t.Errorf("%s, newest %d: lines of %d bytes", name, most, sizes)
			}
		}
	}
}

func TestEachEnds(t *testing.T) {
	l := newLab(t)
	l.write("a", 0, "1\n2\n")
	enough := errors.New("enough")
	if err := l.logs.Each(t.Context(), Query{Limit: -1}, func(*Line) error { return enough }); err != enough {
		t.Errorf("got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := l.logs.Each(ctx, Query{Limit: -1}, func(*Line) error { return nil }); err != context.Canceled {
		t.Errorf("got %v", err)
	}
}

func TestFollower(t *testing.T) {
	whole := NewFollower(Query{})
	if lines := append(whole.splitLines(Chunk{Data: make([]byte, logfile.MaxLine)}),
		whole.splitLines(Chunk{Data: []byte("\n")})...); len(lines) != 1 || len(lines[0]) != logfile.MaxLine {
		t.Errorf("the longest line has become %d", len(lines))
	}
	f := NewFollower(Query{Names: []string{"a"}})
	// Output of processes outside the query must not use up the queue.
	for range 10_000 {
		f.Add(Chunk{Name: "b", Stream: "stdout", PID: 2, Data: []byte("noise\n")})
	}
	for _, p := range []Chunk{
		{Name: "a", Stream: "stdout", PID: 1, Data: []byte("one\r\ntw")},
		{Name: "b", Stream: "stdout", PID: 2, Data: []byte("other\n")},
		{Name: "a", Stream: "stdout", PID: 1, Data: []byte("o\nlast words")},
		{Name: "a", Stream: "stderr", PID: 1, Data: []byte("trouble\n")},
		{Name: "a", Stream: "stdout", PID: 3, Data: []byte("again\n")},
	} {
		f.Add(p)
	}
	var got []string
	err := f.Each(t.Context(), "n1", func(l *Line) error {
		got = append(got, l.Text)
		if len(got) == 5 {
			return io.EOF
		}
		return nil
	})
	if want := "one,two,trouble,last words,again"; err != io.EOF || strings.Join(got, ",") != want {
		t.Errorf("%q, %v", got, err)
	}
	for range 100 { // The queue overflows because nothing reads it.
		f.Add(Chunk{Name: "a", Stream: "stdout", PID: 3, Data: make([]byte, 1<<20)})
	}
	err = f.Each(t.Context(), "n1", func(l *Line) error { return errors.New(l.Text) })
	if err == nil || !strings.Contains(err.Error(), "came too fast") {
		t.Errorf("what is lost is told: %v", err)
	}
}

func TestDrainToSlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, end := NewFollower(Query{}), begin.Add(time.Second)
		f.Add(Chunk{Name: "b", At: end, Data: []byte("three\n")})
		f.Add(Chunk{Name: "a", At: begin, IsFormatted: true, Data: []byte("one\ntw")})
		f.Add(Chunk{Name: "a", At: begin.Add(time.Millisecond), IsFormatted: true, Data: []byte("o\n")})
		for i, want := range []string{formatTime(begin) + "one", formatTime(begin) + "two", formatTime(end) + "three"} {
			got := ""
			err := f.Drain(end, "n1", func(l *Line) error {
				got += l.Time + l.Text
				time.Sleep(drainTimeout)
				return nil
			})
			if err != nil || got != want || f.HasYieldedAll(end) != (i == 2) {
				t.Errorf("got %q, %v, want %q; HasYieldedAll is %v", got, err, want, f.HasYieldedAll(end))
			}
		}
	})
}
