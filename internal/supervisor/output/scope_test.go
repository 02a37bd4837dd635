package output

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

func TestScope(t *testing.T) {
	for _, tt := range []struct {
		name string
		// other is the process that writes the line "2". otherPath is a file that a process outside the scope names.
		other, otherPath string
		want             string
		isMixed          bool
	}{
		{name: "own file", other: "web", otherPath: "elsewhere", want: "web:old web:1 web:2 web:3"},
		{name: "own former process", other: "former", want: "web:old web:1 former:2 web:3"},
		{name: "same path", other: "web", otherPath: "log", want: "web:1 web:2 web:3", isMixed: true},
		{name: "link", other: "web", otherPath: "link", want: "web:1 web:2 web:3", isMixed: true},
		{name: "removed process", other: "db", want: "web:1 web:3", isMixed: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t)
			defer l.marks.Close()
			web := Source{Name: "web", Stream: "stdout", Path: filepath.Join(l.dir, "log")}
			if err := os.WriteFile(web.Path, []byte("old\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := os.Symlink(web.Path, filepath.Join(l.dir, "link")); err != nil {
				t.Fatal(err)
			}
			l.writeAs(web, "1")
			l.writeAs(Source{Name: tt.other, Stream: "stdout", Path: web.Path}, "2")
			l.writeAs(web, "3")
			l.logs.Sources = []Source{web}
			l.logs.Scope = &Scope{OtherPaths: []string{filepath.Join(l.dir, tt.otherPath)}, FormerNames: []string{"former"}}
			for _, limit := range []int{-1, 100} {
				if got := l.read(Query{Limit: limit}); got != tt.want {
					t.Errorf("limit %d: got %s, want %s", limit, got, tt.want)
				}
			}
			if got := l.logs.IsMixed(web.Path); got != tt.isMixed {
				t.Errorf("IsMixed returns %v", got)
			}
		})
	}
}

func TestScopeOmitsLineWithTwoAuthors(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	web := Source{Name: "web", Stream: "stdout", Path: filepath.Join(l.dir, "log")}
	l.writeAs(web, "1")
	db := logfile.Origin{Index: l.marks.ForLog(web.Path), Author: logfile.AuthorOf("db", "stdout")}
	if _, err := l.writers[web.Path].WriteFrom(db, []byte("no newline")); err != nil {
		t.Fatal(err)
	}
	l.writeAs(web, "2")
	l.writeAs(web, "3")
	l.logs.Sources, l.logs.Scope = []Source{web}, &Scope{}
	if got, want := l.read(Query{Limit: -1}), "web:1 web:3"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestScopeInFormattedLog(t *testing.T) {
	l := newLab(t)
	defer l.marks.Close()
	web := Source{Name: "web", Stream: "stdout", Path: filepath.Join(l.dir, "log"), Formatted: true}
	var text []byte
	for _, format := range []*logfile.Format{
		logfile.NewJSONFormat(logfile.Entry{Name: "web", Stream: "stdout"}),
		logfile.NewJSONFormat(logfile.Entry{Name: "db", Stream: "stdout"}),
		logfile.NewTimeFormat(),
	} {
		text = format.Append(text, begin, []byte("x"))
	}
	if err := os.WriteFile(web.Path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	l.logs.Sources, l.logs.Scope = []Source{web}, &Scope{OtherPaths: []string{web.Path}}
	if got, want := l.read(Query{Limit: -1}), "web:x"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
