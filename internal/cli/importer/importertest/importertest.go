package importertest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer"
)

// Files maps the names of files to their texts, in which DIR stands for the working directory.
type Files map[string]string

// Run writes the files into a new working directory and runs the import. In the output, DIR stands for that
// directory.
func Run(t *testing.T, given Files, args ...string) (stdout, stderr string, status int) {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("SUDO_UID", "") // The result must not depend on how the tests were started.
	for name, text := range given {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(strings.ReplaceAll(text, "DIR", dir)), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	var out, err strings.Builder
	status = importer.Main(args, &out, &err)
	return strings.ReplaceAll(out.String(), dir, "DIR"), err.String(), status
}

// Case describes an import and its expected output. Each line of Want must start a line of the output. A line
// with a leading ! must not appear anywhere in the output.
type Case struct {
	Name  string
	Files Files
	Args  string // arguments of the import; "" imports the whole folder
	Want  string
}

// Check runs each case as a subtest. It also checks that the exit status is 1 exactly if the output has a note.
func Check(t *testing.T, cases []Case) {
	for _, s := range cases {
		t.Run(s.Name, func(t *testing.T) {
			if s.Args == "" {
				s.Args = "."
			}
			out, stderr, status := Run(t, s.Files, strings.Fields(s.Args)...)
			if noted := strings.Contains(out, "; differs: ") || strings.Contains(out, "; left out: "); status > 1 ||
				noted != (status == 1) {
				t.Fatalf("status %d: %s\n%s", status, stderr, out)
			}
			for line := range strings.Lines(s.Want) {
				line = strings.Trim(line, "\t\n")
				if absent, ok := strings.CutPrefix(line, "!"); ok && strings.Contains(out, absent) ||
					!ok && !strings.Contains("\n"+out, "\n"+line) {
					t.Errorf("want %s in\n%s", line, out)
				}
			}
		})
	}
}
