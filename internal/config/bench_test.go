package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

// BenchmarkLoad reads a configuration of 1,000 programs.
func BenchmarkLoad(b *testing.B) {
	var text strings.Builder
	text.WriteString("[supervisord]\n")
	for i := range 1000 {
		fmt.Fprintf(&text,
			"[program:worker_%04d]\ncommand=/usr/bin/worker --port %d --name %%(program_name)s\ndirectory=/srv\nstartsecs=2\n"+
				"environment=LANG=C.UTF-8\nredirect_stderr=true\nstdout_logfile=/tmp/%%(program_name)s.log\n\n", i,
			20000+i)
	}
	path := filepath.Join(b.TempDir(), "supervisord.conf")
	if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
		b.Fatal(err)
	}
	costtest.Guard(b, costtest.Budget{Allocs: 110_000, Calls: 10}, func() {
		if _, err := Load(path, Flags{}, nil); err != nil {
			b.Fatal(err)
		}
	})
}

// included returns a configuration that includes n files of one program each.
func included(tb testing.TB, n int) (path string) {
	tb.Helper()
	files := map[string]string{conf: "[supervisord]\n[include]\nfiles=conf.d/*\n"}
	for i := range n {
		files[fmt.Sprintf("conf.d/%05d.conf",
			i)] = fmt.Sprintf("[program:p%d]\ncommand=%%(here)s/x\nstdout_logfile=NONE\n", i)
	}
	return filepath.Join(folder(tb, files), conf)
}

// BenchmarkInclude loads a configuration with many included files. The time should grow linearly with their
// number.
func BenchmarkInclude(b *testing.B) {
	for _, n := range []int{1000, 10000} {
		path := included(b, n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				if _, err := Load(path, Flags{}, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// TestIncludeIsLinear checks that allocations grow linearly with the number of included files.
func TestIncludeIsLinear(t *testing.T) {
	work := func(n int) float64 {
		path := included(t, n)
		return testing.AllocsPerRun(1, func() {
			if _, err := Load(path, Flags{}, nil); err != nil {
				t.Fatal(err)
			}
		})
	}
	if few, many := work(100), work(1000); many > 12*few {
		t.Errorf("100 files make %.0f allocations, 1,000 make %.0f", few, many)
	}
}

// BenchmarkDiff compares configurations whose groups all differ. The time should grow linearly with the number
// of groups.
func BenchmarkDiff(b *testing.B) {
	for _, n := range []int{1000, 10000} {
		groups := func(command string) *Config {
			c := &Config{}
			for i := range n {
				name := fmt.Sprint("p", i)
				c.Groups = append(c.Groups, Group{Name: name, Specs: []*process.Spec{{Name: name, Command: command}}})
			}
			return c
		}
		old, new := groups("x"), groups("y")
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				if changes := Diff(old, new); len(changes.Changed) != n {
					b.Fatalf("%d groups differ", len(changes.Changed))
				}
			}
		})
	}
}
