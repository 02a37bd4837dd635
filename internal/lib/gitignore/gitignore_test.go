package gitignore

import (
	"strings"
	"testing"
)

func TestMatch(t *testing.T) {
	// A path with a final slash is a folder.
	for _, test := range []struct{ patterns, excluded, kept string }{
		{patterns: "*.log", excluded: "a.log .log x/y/a.log a.log/", kept: "a.logs alog A.LOG"},
		{patterns: "tmp/", excluded: "tmp/ x/tmp/", kept: "tmp xtmp/"},
		{patterns: "/tmp", excluded: "tmp tmp/", kept: "x/tmp"},
		{patterns: "doc/*.txt", excluded: "doc/a.txt", kept: "x/doc/a.txt doc/x/a.txt"},
		{patterns: "**/a/b", excluded: "a/b x/y/a/b", kept: "xa/b"},
		{patterns: "a/**/b", excluded: "a/b a/x/y/b", kept: "a/xb"},
		{patterns: "a/**", excluded: "a/b a/b/c", kept: "a/"},
		{patterns: "a**b", excluded: "ab axb", kept: "a/b"},
		{patterns: "log/* !log/.keep", excluded: "log/a", kept: "log/ log/.keep"},
		{patterns: "!a a", excluded: "a"},
		{patterns: "é?c", excluded: "ébc", kept: "é/c éc"},
		{patterns: "*.py[cod]", excluded: "a.pyc", kept: "a.py a.pyi"},
		{patterns: "a[!0-9]b", excluded: "axb", kept: "a1b a/b"},
		{patterns: "[[:digit:]x] []]", excluded: "1 x ]", kept: "d"},
		{patterns: `\!a \* a+(b)`, excluded: "!a * a+(b)", kept: "a aab"},
	} {
		patterns, err := Parse(strings.Fields(test.patterns))
		if err != nil {
			t.Fatal(err)
		}
		for want, paths := range map[bool]string{true: test.excluded, false: test.kept} {
			for path := range strings.FieldsSeq(paths) {
				if got := patterns.Match(strings.CutSuffix(path, "/")); got != want {
					t.Errorf("%s excludes %s: got %v, want %v", test.patterns, path, got, want)
				}
			}
		}
	}
}

func TestInvalidPatterns(t *testing.T) {
	for _, line := range []string{"a[", "[z-a]", "[!]", "[a/b]"} {
		if _, err := Parse([]string{line}); err == nil || !strings.Contains(err.Error(), line) {
			t.Errorf("%s: got %v, want an error that names the pattern", line, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`**/a[![:digit:]]\*?/`, "x/ab*c")
	f.Fuzz(func(t *testing.T, line, path string) {
		patterns, err := Parse([]string{line, "!" + line})
		if err == nil && patterns.Match(path, true) {
			t.Errorf("%q excludes %q although its negation follows", line, path)
		}
	})
}
