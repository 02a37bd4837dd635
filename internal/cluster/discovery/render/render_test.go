package render

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

func parsed(t *testing.T, source string) *Template {
	t.Helper()
	tmpl := &Template{Template: config.Template{Source: filepath.Join(t.TempDir(), "source")}}
	if err := errors.Join(os.WriteFile(tmpl.Source, []byte(source), 0o600), tmpl.parse(true)); err != nil {
		t.Fatal(err)
	}
	return tmpl
}

func TestLimitsLeaveTextUnchanged(t *testing.T) {
	services := discovery.Services{"web": {{Address: "a", Port: 1}, {Address: "b", Port: 2}}}
	for source, want := range map[string]string{
		``:                             "",
		`{{define "x"}}x{{end}}`:       "",
		`{{html "<"}}{{print 1 node}}`: "&lt;1n1",
		`{{range service "web"}}{{printf "%-2s%03d " .Address .Port}}{{end}}`:            "a 001 b 002 ",
		`{{range 2000}}{{block "x" .}}{{end}}{{if eq . 1999}}end{{break}}{{end}}{{end}}`: "end",
	} {
		got, err := parsed(t, source).Text(t.Context(), "n1", services)
		if err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", source, got, err, want)
		}
	}
}

func TestLimits(t *testing.T) {
	for _, tc := range []struct {
		name, source string
		want         error
	}{
		{"recursion", `{{define "x"}}{{template "x"}}{{end}}{{template "x"}}`, errCalls},
		{"repeated argument", `{{$s := printf "%999999d" 1}}` +
			`{{$f := "%[1]s"}}{{range 10}}{{$f = print $f $f}}{{end}}{{printf $f $s}}`, errStrings},
		{"wide verbs", `{{$f := "%999999[1]d"}}{{range 10}}{{$f = print $f $f}}{{end}}{{printf $f 1}}`, errStrings},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if _, err := parsed(t, tc.source).Text(t.Context(), "", nil); err != tc.want {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}

func TestEndlessTemplateIsCanceled(t *testing.T) {
	for _, source := range []string{
		`{{range 2000000000}}{{end}}`,
		`{{if 0}}{{else}}{{with 1}}{{range 0}}{{else}}{{range 2000000000}}{{continue}}{{end}}{{end}}{{end}}{{end}}`,
		`{{define "x"}}{{range 2000000000}}{{end}}{{end}}{{template "x"}}`,
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		if _, err := parsed(t, source).Text(ctx, "", nil); err != context.DeadlineExceeded {
			t.Errorf("%s: got %v, want %v", source, err, context.DeadlineExceeded)
		}
		cancel()
	}
}

func TestTemplateRestsAfterTimeout(t *testing.T) {
	tmpl := parsed(t, `{{if node}}{{range 2000000000}}{{end}}{{end}}`)
	for _, node := range []string{"endless", ""} {
		if _, err := tmpl.Text(t.Context(), node, nil); err != errTimeout {
			t.Errorf("node %q: got %v, want %v", node, err, errTimeout)
		}
	}
}

func TestSourceIsFIFO(t *testing.T) {
	tmpl := &Template{Template: config.Template{Source: filepath.Join(t.TempDir(), "source")}}
	if err := unix.Mkfifo(tmpl.Source, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := tmpl.parse(true); !errors.Is(err, safepath.ErrNotRegular) {
		t.Errorf("got %v, want %v", err, safepath.ErrNotRegular)
	}
}

func TestEncodingsOfSource(t *testing.T) {
	for _, test := range []struct{ source, section, want string }{
		{source: "\xff\xfe{\x00{\x001\x00}\x00}\x00", section: "own.conf", want: "1"},
		{source: "a\x00", section: "own.conf"},
		{source: "a\x00", section: "set.conf", want: "a\x00"},
	} {
		section := config.Template{Source: filepath.Join(t.TempDir(), "source")}
		section.Pos.File = test.section
		if err := os.WriteFile(section.Source, []byte(test.source), 0o600); err != nil {
			t.Fatal(err)
		}
		all, err := Load(&config.Config{Path: "own.conf", Templates: []config.Template{section}})
		var got []byte
		if err == nil {
			got, err = all[0].Text(t.Context(), "node", nil)
		}
		if string(got) != test.want || (err != nil) != (test.want == "") {
			t.Errorf("%q in %s: got %q and %v, want %q", test.source, test.section, got, err, test.want)
		}
	}
}
