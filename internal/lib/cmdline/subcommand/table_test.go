package subcommand

import (
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/cmdline"
)

// TestExamplesAreValid parses the example of each command, and compares its arguments with the synopsis.
func TestExamplesAreValid(t *testing.T) {
	for _, c := range All {
		t.Run(c.Name, func(t *testing.T) {
			// The arguments end at a redirection, or with a process substitution.
			call := regexp.MustCompile(`\bsupvisors ` + c.Name + `\b([^>)]*)`).FindStringSubmatch(c.Example)
			if call == nil {
				t.Fatalf("the example %q does not run the command", c.Example)
			}
			_, words, err := cmdline.Parse(strings.Fields(call[1]), c.AllFlags())
			if err != nil {
				t.Fatalf("%s: %v", c.Example, err)
			}
			_, placeholders, err := cmdline.Parse(strings.Fields(c.Arguments), c.AllFlags())
			if err != nil {
				t.Fatalf("%s: %v", c.Synopsis(), err)
			}
			required := len(placeholders) - strings.Count(c.Arguments, "[")
			if len(words) < required || len(words) > len(placeholders) && !strings.HasSuffix(c.Arguments, "...") {
				t.Errorf("%s: the arguments %q do not match %s", c.Example, words, c.Synopsis())
			}
		})
	}
}
