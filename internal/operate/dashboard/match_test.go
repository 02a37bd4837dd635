package dashboard

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// A matcher finds what the expression alone would find.
func TestMatcher(t *testing.T) {
	lines := []string{"", "Connection refused", "connection REFUSED by peer (code 17)", "a.b", "axb", "Über den Äther",
		"über", "K 17", "refused connection", "(", "\xff refused \xfe", "aaa", "ab\tab"}
	for _, text := range []string{"", "refused", "REFUSED", ".", "a.b", "(", "ü", "über", "Den ä", "code 17", "k",
		"zz"} {
		m, err := newMatcher(text, false)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range lines {
			if got, want := m.Match([]byte(line)), strings.Contains(strings.ToLower(line),
				strings.ToLower(text)); got != want {
				t.Errorf("text %q in %q: %v", text, line, got)
			}
		}
	}
	for _, text := range []string{"", "a.b", `refused\b.*\d+`, "^Connection", "refused$", "(connection|refused) by",
		"x?a{2,}", "(re)+fused", "(?-i)REFUSED", `[k-m] 1`, "über|a", `\.`, "(ab)*"} {
		m, err := newMatcher(text, true)
		if err != nil {
			t.Fatal(err)
		}
		plain := regexp.MustCompile("(?i)" + text)
		for _, line := range lines {
			if got, want := m.Match([]byte(line)), plain.MatchString(line); got != want {
				t.Errorf("expression %q in %q: %v", text, line, got)
			}
		}
	}
	if _, err := newMatcher("(", true); err == nil || err.Error() != "error parsing regexp: missing closing ): `(`" {
		t.Error(err)
	}
}

// Some letters beyond ASCII have one of ASCII as their other case.
func FuzzMatcher(f *testing.F) {
	for _, text := range []string{"İstanbul", "istanbul", "Kelvin", "ſtatus", "a.b", "(re)+fused", "x?a{2,}"} {
		f.Add(text, "from İstanbul with 17 \u212aelvin, ſtatuſ 4", false)
		f.Add(text, "STATUS REFUSED, axb", true)
	}
	f.Fuzz(func(t *testing.T, text, line string, regex bool) {
		if !utf8.ValidString(text) || !utf8.ValidString(line) || len(text) > 100 {
			return
		}
		m, err := newMatcher(text, regex)
		if err != nil {
			return
		}
		expression := text
		if !regex {
			expression = regexp.QuoteMeta(text)
		}
		alone, err := regexp.Compile("(?i)" + expression)
		if err != nil {
			return
		}
		if got, want := m.Match([]byte(line)), alone.MatchString(line); got != want {
			t.Errorf("%q (expression: %v) in %q: %v", text, regex, line, got)
		}
	})
}

func BenchmarkMatcher(b *testing.B) {
	line := []byte("2026-03-01 12:00:00,123 INFO worker 17 has taken the order 4711 of the customer 1234 in 12.5 ms")
	for name, text := range map[string]string{
		"text":            "refused",
		"expression":      `refused by \S+$`,
		"without literal": `\d\d\d\d\d`,
	} {
		b.Run(name, func(b *testing.B) {
			m, err := newMatcher(text, name != "text")
			if err != nil {
				b.Fatal(err)
			}
			b.SetBytes(int64(len(line)))
			for b.Loop() {
				m.Match(line)
			}
		})
	}
}
