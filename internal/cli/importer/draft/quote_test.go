package draft

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// FuzzEscape checks that every escaped word and variable is read back unchanged by the daemon.
func FuzzEscape(f *testing.F) {
	for _, seed := range []string{"", "a ;b #c", "it's", `'a' "b"`, "50%(here)s", " a\n\n #b \n", `\`, "a\u00a0;\x1c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || strings.ContainsAny(text, "\x00\r\ufeff") {
			t.Skip("no source has it")
		}
		p := &Program{section: "a", env: map[string]variable{"A": {name: "A", value: text}}}
		p.Set("command", JoinWords("a", text))
		doc, err := ini.Parse("", p.render())
		if err != nil {
			t.Fatal(err)
		}
		read := func(key string) string {
			v, _ := doc.Lookup("program:a", key)
			value, _ := ini.Expand(strings.ReplaceAll(v.Text, "%(here)s", "/"), key, ini.Vars{"program_name": "a"})
			return value
		}
		words, _ := process.SplitCommand(read("command"))
		pairs, _ := ini.Pairs(read("environment"))
		if !slices.Equal(words, []string{"/usr/bin/env", "A=" + text, "a", text}) &&
			!(slices.Equal(words, []string{"a", text}) && slices.Equal(pairs, []ini.Pair{{Key: "A", Value: text}})) {
			t.Errorf("%q and %q from\n%s", words, pairs, p.render())
		}
	})
}
