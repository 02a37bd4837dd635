package importer

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// largeSources are templates for input files of any size. In each repeated entry, %[1]d is the entry's number.
var largeSources = []struct{ name, file, head, entry, tail string }{
	{"Procfile", "Procfile", "", "p%[1]d: sleep 1\n", ""},
	{"Procfile with one name", "Procfile", "", "web: sleep %[1]d\n", ""},
	{"crontab with one command", "crontab", "", "* * * * * root job %[1]d\n", ""},
	{"crontab with a variable for each job", "crontab", "", "N=%[1]d\n* * * * * root job%[1]d\n", ""},
	{"PM2", "ecosystem.json", `{"apps":[`, `{"name":"p%[1]d","script":"a.js"},`, `{"script":"b.js"}]}`},
	{"PM2 dump", "dump.pm2", `[`, `{"name":"p%[1]d","pm_exec_path":"/a.js"},`, `{"pm_exec_path":"/b.js"}]`},
	{"PM2 variables", "ecosystem.json", `{"apps":[{"script":"a.js","env":{`, `"V%[1]d":"x",`, `"W":"x"}}]}`},
	{"process-compose", "process-compose.yaml", "processes:\n",
		"  p%[1]d:\n    command: sleep 1\n    depends_on:\n      z: {}\n", "  z:\n    command: sleep 1\n"},
	{"systemd variables", "a.service", "[Service]\nExecStart=/bin/true\n", "Environment=V%[1]d=x\n", ""},
	{"systemd unknown keys", "a.service", "[Service]\nExecStart=/bin/true\n", "Key%[1]d=x\n", ""},
	{".env", ".env", "", "V%[1]d=x\n", ""},
}

// writeLarge writes the i-th of largeSources with n entries, and returns the file to import.
func writeLarge(tb testing.TB, i, n int) string {
	tb.Helper()
	source := largeSources[i]
	var text strings.Builder
	for number := range n {
		fmt.Fprintf(&text, source.entry, number)
	}
	dir := tb.TempDir() + "/"
	given, path := map[string]string{source.file: source.head + text.String() + source.tail}, source.file
	if path == ".env" {
		given["Procfile"], path = "web: sleep 1\n", "Procfile"
	}
	for name, text := range given {
		if err := os.WriteFile(dir+name, []byte(text), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	return dir + path
}

// TestImportIsLinear measures work in allocated bytes, which do not depend on the load of the machine.
func TestImportIsLinear(t *testing.T) {
	slowtest.SkipIfShort(t)
	for i, source := range largeSources {
		t.Run(source.name, func(t *testing.T) {
			allocated := func(n int) uint64 {
				path := writeLarge(t, i, n)
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				if _, err := translate([]string{path}); err != nil {
					t.Fatal(err)
				}
				runtime.ReadMemStats(&after)
				return after.TotalAlloc - before.TotalAlloc
			}
			if small, large := allocated(150), allocated(1500); large > 12*small {
				t.Errorf("10 times the input: got %.1f times the bytes, want at most 12", float64(large)/float64(small))
			}
		})
	}
}

func BenchmarkLargeSources(b *testing.B) {
	for i, source := range largeSources {
		for _, n := range []int{1000, 8000} {
			b.Run(fmt.Sprint(source.name, "/", n), func(b *testing.B) {
				path := writeLarge(b, i, n)
				for b.Loop() {
					t, err := translate([]string{path})
					if err != nil {
						b.Fatal(err)
					}
					t.Render()
				}
			})
		}
	}
}
