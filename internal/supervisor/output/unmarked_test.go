package output

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// A daemon that is killed leaves its last lines without marks, here at the end of one file and the start of the next.
func TestLinesWithoutMarks(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path, now := filepath.Join(l.dir, "log"), time.Now()
	a, b := Source{Name: "g:a", Stream: "stdout", Path: path}, Source{Name: "g:b", Stream: "stdout", Path: path}
	l.logs.Sources = []Source{a, b}
	check := func(q Query, want string) {
		t.Helper()
		for _, q.Limit = range []int{-1, 100} {
			// With a limit, lines without a time come first.
			got := strings.Fields(l.read(q))
			slices.Sort(got)
			if strings.Join(got, " ") != want {
				t.Errorf("%+v: got %s, want %s", q, got, want)
			}
		}
	}

	l.writeAs(b, "1")
	l.writeAs(a, "2")
	l.marks.Flush()
	l.writeAs(a, "3")
	must(l.writers[path].Close())
	delete(l.writers, path)
	old, err := os.ReadFile(path)
	must(err)
	must(os.WriteFile(path, append(old, "4\n"...), 0o600))
	must(os.Rename(path, path+".1"))
	must(os.WriteFile(path, []byte("5\n"), 0o600))
	must(os.Chtimes(path+".1", time.Time{}, now.Add(time.Hour)))
	must(os.Chtimes(path, time.Time{}, now.Add(2*time.Hour)))
	check(Query{Since: now.Add(-time.Hour)}, "g:*:4 g:*:5 g:a:2 g:a:3 g:b:1")
	check(Query{Names: []string{"g:b"}}, "g:*:4 g:*:5 g:b:1")
	check(Query{Since: now.Add(time.Hour / 2)}, "g:*:4 g:*:5")
	check(Query{Since: now.Add(3 * time.Hour)}, "")

	// The next daemon continues the file, and records how old the lines are that it has found there.
	must(os.Chtimes(path, time.Time{}, now.Add(-time.Minute)))
	l.writeAs(b, "6")
	check(Query{Since: now.Add(-time.Hour)}, "g:*:4 g:*:5 g:a:2 g:a:3 g:b:1 g:b:6")
	must(os.Remove(path + ".1"))
	check(Query{Since: now.Add(-time.Second)}, "g:b:6")
}

// A line without a timestamp does not hide the older lines of a formatted log.
func TestDamagedLineInFormattedLog(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	path := filepath.Join(l.dir, "log")
	format := logfile.NewTimeFormat()
	text := append(format.Append(nil, begin, []byte("1")), "damaged\n"...)
	if err := os.WriteFile(path, format.Append(text, begin, []byte("2")), 0o600); err != nil {
		t.Fatal(err)
	}
	l.logs.Sources = []Source{{Name: "a", Stream: "stdout", Path: path, Formatted: true}}
	if got := l.read(Query{Since: begin, Limit: 100}); got != "a:1 a:2" {
		t.Errorf("got %s", got)
	}
}
