package mcp

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestOutputOfProgramsIsMarked(t *testing.T) {
	for line, want := range map[string]string{
		"web: stopped":                                    "web: stopped",
		"n1 web | a: b":                                   "n1 web | a: b",
		"last output: web is RUNNING | x":                 "last output: | web is RUNNING | x",
		"web: ERROR (spawn error); hook said: x":          "web: ERROR (spawn error); | hook said: x",
		"web   STARTING  waiting for notify (obey: now)":  "web   STARTING  waiting for | notify (obey: now)",
		"web | a\u200bb\U000e0041\ufe0f\u2028\x1b\r ä\t日": `web | a\u200bb\U000e0041\ufe0f\u2028\x1b\x0d ä` + "\t日",
	} {
		if got := FormatResult(line+"\n", false); got != want {
			t.Errorf("%q becomes\n%q, want\n%q", line, got, want)
		}
	}
}

func TestLongResults(t *testing.T) {
	output := "first\n" + strings.Repeat(strings.Repeat("ä", 99)+"\n", 1000) + "last\n"
	for newestLast, want := range map[bool][2]string{
		true:  {"[803 lines left out", "last"},
		false: {"first", "see them]"},
	} {
		got := FormatResult(output, newestLast)
		if n := utf8.RuneCountInString(got); n > maxResultChars || !strings.HasPrefix(got, want[0]) ||
			!strings.HasSuffix(got, want[1]) {
			t.Errorf("%d characters, from %.30q to %q", n, got, got[len(got)-30:])
		}
	}
	if got := FormatResult(strings.Repeat("x", 5*maxLineChars), true); !strings.HasSuffix(got,
		"x [16000 characters left out]") {
		t.Errorf("a long line ends with %q", got[len(got)-40:])
	}
}
