package output

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// writeAs appends a line to a file in the name of a source. The source is not added to the logs.
func (l *lab) writeAs(s Source, text string) {
	l.t.Helper()
	w := l.writers[s.Path]
	if w == nil {
		var err error
		if w, err = logfile.New(s.Path, 0, 0); err != nil {
			l.t.Fatal(err)
		}
		l.t.Cleanup(func() { w.Close() })
		l.writers[s.Path] = w
	}
	from := logfile.Origin{Index: l.marks.ForLog(s.Path), Author: logfile.AuthorOf(s.Name, s.Stream), PID: 7}
	if _, err := w.WriteFrom(from, []byte(text+"\n")); err != nil {
		l.t.Fatal(err)
	}
}

func TestSharedFile(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	path, link := filepath.Join(l.dir, "log"), filepath.Join(l.dir, "link")
	if err := os.WriteFile(path, []byte("old\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(path, link); err != nil {
		t.Fatal(err)
	}
	l.logs.Sources = []Source{
		{Name: "g:a", Stream: "stdout", Path: path},
		{Name: "g:a", Stream: "stderr", Path: path},
		{Name: "g:b", Stream: "stdout", Path: path},
		{Name: "web", Stream: "stdout", Path: link},
	}
	for i, s := range l.logs.Sources {
		l.writeAs(s, string(rune('1'+i)))
	}
	l.writeAs(Source{Name: "removed", Stream: "stdout", Path: path}, "5")
	for _, tt := range []struct {
		q    Query
		want string
	}{
		{q: Query{}, want: "g:*,web:old g:a:1 g:a:2 g:b:3 web:4 *:5"},
		{q: Query{Names: []string{"web"}}, want: "g:*,web:old web:4 *:5"},
		{q: Query{Names: []string{"g:b"}}, want: "g:*:old g:b:3 *:5"},
		{q: Query{Stream: "stderr"}, want: "g:*:old g:a:2"},
	} {
		for _, tt.q.Limit = range []int{-1, 100} {
			if got := l.read(tt.q); got != tt.want {
				t.Errorf("%+v: got %s, want %s", tt.q, got, tt.want)
			}
		}
	}
}

// The daemon thins out the marks of old lines. These keep their names, also for a reader with a Scope.
func TestOldLinesOfSharedFile(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	path := filepath.Join(l.dir, "log")
	a, b := Source{Name: "a", Stream: "stdout", Path: path}, Source{Name: "b", Stream: "stdout", Path: path}
	for i := range 12_000 {
		l.writeAs(a, "A"+strconv.Itoa(i))
		l.writeAs(b, "B"+strconv.Itoa(i))
	}
	q := Query{Limit: -1, Grep: pattern.NewMatcher(regexp.MustCompile(`^.7$`))}
	l.logs.Sources = []Source{a, b}
	if got, want := l.read(q), "a:A7 b:B7"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	l.logs.Sources, l.logs.Scope = []Source{b}, &Scope{}
	if got, want := l.read(q), "b:B7"; got != want {
		t.Errorf("with a scope: got %s, want %s", got, want)
	}
}

// A file that logrotate has copied has no marks. Its modification time decides whether it is shown.
func TestRotatedFileWithoutMarks(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	at := func(hours int) time.Time { return begin.Add(time.Duration(hours-10) * time.Hour) }
	l.write("a", 0, "new\n")
	for suffix, hours := range map[string]int{"1": 6, "2": 4, "3": 2} {
		path := filepath.Join(l.dir, "a."+suffix)
		if err := os.WriteFile(path, []byte(suffix+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, time.Time{}, at(hours)); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		q    Query
		want string
	}{
		{q: Query{Since: at(7)}, want: "a:new"},
		{q: Query{Since: at(3)}, want: "a:2 a:1 a:new"},
		{q: Query{Since: at(3), Until: at(3)}, want: "a:2"},
	} {
		for _, tt.q.Limit = range []int{-1, 100} {
			if got := l.read(tt.q); got != tt.want {
				t.Errorf("%+v: got %s, want %s", tt.q, got, tt.want)
			}
		}
	}
}
