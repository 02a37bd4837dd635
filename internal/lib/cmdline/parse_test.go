package cmdline

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	flags := []Flag{
		HelpFlag,
		{Short: "c", Long: "configuration", Value: File},
		{Long: "context", Shortest: "cont", Value: "NAME"},
		{Short: "y", Long: "yes"},
	}
	for line, want := range map[string]string{
		"a -yc x - b":      "[yes= configuration=x] [a - b] <nil>",
		"--con x --cont=y": "[configuration=x context=y] [] <nil>",
		"-c --help":        "[configuration=--help] [] <nil>",
		"-c -- a -y":       "[configuration=-- yes=] [a] <nil>",
		"a -- -h --":       "[] [a -h --] <nil>",
		"--bogus a -h":     "[] [] help requested",
		"a --bogus -z":     "[] [] option --bogus not recognized",
		"a -c":             "[] [] option -c requires argument",
	} {
		given, words, err := Parse(strings.Fields(line), flags)
		var pairs []string
		for _, g := range given {
			pairs = append(pairs, g.Long+"="+g.Arg)
		}
		if got := fmt.Sprint(pairs, words, err); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}
