package output

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

func (l *lab) rotate(name string) {
	l.t.Helper()
	if err := l.writers[name].Rotate(time.Now()); err != nil {
		l.t.Fatal(err)
	}
}

// A line that a rotation has cut is one line, which has the time of its end.
func TestLineCutByRotation(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	at := func(ms int) time.Time { return begin.Add(time.Duration(ms) * time.Millisecond) }
	// checkUntil checks what a follower reads that starts at the given time.
	checkUntil := func(ms int, want, wantPartial string) {
		t.Helper()
		for _, limit := range []int{-1, 9} {
			var partials []string
			got := l.read(Query{Limit: limit, Until: at(ms), OnPartial: func(l *Line) bool {
				partials = append(partials, l.Text)
				return true
			}})
			if partial := strings.Join(slices.Compact(partials), " "); got != want || partial != wantPartial {
				t.Errorf("until %d with limit %d: got %q, and the partial line %q", ms, limit, got, partial)
			}
		}
	}
	l.write("a", 10, "one\nt")
	l.write("a", 20, "h")
	l.rotate("a")
	checkUntil(25, "a:one", "th")
	l.write("a", 30, "r")
	l.write("a", 40, "ee\nfour\n")
	checkUntil(5, "", "")
	checkUntil(15, "a:one", "t")
	checkUntil(25, "a:one", "th")
	checkUntil(35, "a:one", "thr")
	checkUntil(45, "a:one a:three a:four", "")
	for _, tt := range []struct {
		q    Query
		want string
	}{
		{Query{Limit: -1}, "a:one a:three a:four"},
		{Query{Limit: 2}, "a:three a:four"},
		{Query{Limit: -1, Grep: pattern.NewMatcher(regexp.MustCompile("three"))}, "a:three"},
		{Query{Limit: -1, Since: at(25)}, "a:three a:four"},
		{Query{Limit: -1, Since: at(35)}, "a:three a:four"},
		{Query{Limit: 9, Since: at(35)}, "a:three a:four"},
		{Query{Limit: -1, Until: at(35)}, "a:one"},
	} {
		if got := l.read(tt.q); got != tt.want {
			t.Errorf("%+v: got %s, want %s", tt.q, got, tt.want)
		}
	}
}

func TestScopeChecksEachPieceOfCutLine(t *testing.T) {
	for author, want := range map[string]string{"web": "web:1 web:cut2 web:3", "db": "web:1 web:3"} {
		l := newLab(t)
		defer l.marks.Close()
		web := Source{Name: "web", Stream: "stdout", Path: filepath.Join(l.dir, "log")}
		w, err := logfile.New(web.Path, 0, 1)
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		l.writers[web.Path] = w
		l.writeAs(web, "1")
		from := logfile.Origin{Index: l.marks.ForLog(web.Path), Author: logfile.AuthorOf(author, "stdout"), PID: 7}
		if _, err := w.WriteFrom(from, []byte("cut")); err != nil {
			t.Fatal(err)
		}
		l.rotate(web.Path)
		l.writeAs(web, "2")
		l.writeAs(web, "3")
		l.logs.Sources, l.logs.Scope = []Source{web}, &Scope{OtherPaths: []string{web.Path}}
		for _, limit := range []int{-1, 9} {
			if got := l.read(Query{Limit: limit}); got != want {
				t.Errorf("with a piece of %s and limit %d: got %s, want %s", author, limit, got, want)
			}
		}
	}
}
