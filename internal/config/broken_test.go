package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const twoPrograms = "[supervisord]\n[program:a]\ncommand=x\n[program:b]\ncommand=y\n"

// TestLoadPartly checks that an error in one group leaves the other groups usable, and checks the resulting
// Diff.
func TestLoadPartly(t *testing.T) {
	for _, c := range []struct{ name, text, groups, broken, changes string }{
		{"nothing", "", "a b", "", "added [] changed [] removed []"},
		{"value", "[program:a]\nautostart=maybe\n[program:c]\ncommand=z\n", "b c", "a: 7",
			"added [c] changed [] removed []"},
		{"unknown program", "[group:two]\nprograms=missing\n", "a b", "two: 7", "added [] changed [] removed []"},
		{"a member of a broken group", "[group:two]\nprograms=a,missing\n[program:b]\ncommand=z\n", "b", "two a: 7",
			"added [] changed [b] removed []"},
		{"a broken member", "[group:two]\nprograms=a,c\n[program:c]\n", "b", "two a c: 8",
			"added [] changed [] removed []"},
		{"one program of two groups", "[group:one]\nprograms=a\n[group:two]\nprograms=a\n[program:a]\nstartsecs=x\n",
			"b", "one: 11, two a: 11", "added [] changed [] removed []"},
		{"group of the same name", "[group:b]\nprograms=missing\n", "a", "b: 7", "added [] changed [] removed []"},
		{"listener", "[eventlistener:l]\ncommand=x\n", "a b", "l: 6", "added [] changed [] removed []"},
		{"FastCGI", "[fcgi-program:f]\ncommand=x\nsocket=f\n", "a b", "f: 8", "added [] changed [] removed []"},
		{"name", "[program:c d]\ncommand=x\n", "a b", "c d: 6", "added [] changed [] removed []"},
		{"a group that is gone", "[group:one]\nprograms=b\n[program:c]\ncommand=%(x\n", "a one", "c: 9",
			"added [one] changed [] removed [b]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(folder(t, map[string]string{conf: twoPrograms + c.text}), conf)
			cfg, err := LoadPartly(path, Flags{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			var groups, broken []string
			for _, g := range cfg.Groups {
				groups = append(groups, g.Name)
			}
			for _, b := range cfg.Broken {
				broken = append(broken, fmt.Sprintf("%s: %d",
					strings.Join(append([]string{b.Name}, b.Programs...), " "), b.Problems[0].Pos.Line))
			}
			changes := Diff(mustLoad(t, twoPrograms), cfg)
			got := []string{strings.Join(groups, " "), strings.Join(broken, ", "),
				fmt.Sprint("added ", changes.Added, " changed ", changes.Changed, " removed ", changes.Removed)}
			same(t, c.text, got, []string{c.groups, c.broken, c.changes})
			_, strict := Load(path, Flags{}, nil)
			if fmt.Sprint(strict) != fmt.Sprint(cfg.BrokenError()) {
				t.Errorf("Load says\n%v\nMistakes\n%v", strict, cfg.BrokenError())
			}
		})
	}
}

// TestLoadPartlyIsStrictElsewhere checks that errors outside of programs and groups still fail the load.
func TestLoadPartlyIsStrictElsewhere(t *testing.T) {
	for _, text := range []string{"[supervisord]\numask=9\n", "[inet_http_server]\nport=x\n", "[include]\n"} {
		path := filepath.Join(folder(t, map[string]string{conf: twoPrograms + text}), conf)
		var bad *Error
		if _, err := LoadPartly(path, Flags{}, nil); !errors.As(err, &bad) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestNumprocsBesideBrokenGroups changes the number of processes while another group is broken.
func TestNumprocsBesideBrokenGroups(t *testing.T) {
	text := twoPrograms + "process_name=%(process_num)d\n[program:c]\nstartsecs=x\n"
	cfg, err := LoadPartly(filepath.Join(folder(t, map[string]string{conf: text}), conf), Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	more, err := cfg.WithNumprocs("b", 3)
	if err != nil {
		t.Fatal(err)
	}
	if g, _ := more.Group("b"); len(g.Specs) != 3 || len(more.Broken) != 1 {
		t.Errorf("got %+v", more)
	}
	var bad *Error
	if _, err := cfg.WithNumprocs("a", 3); !errors.As(err, &bad) || bad.Problems[0].Key != "process_name" {
		t.Errorf("got %v", err)
	}
}
