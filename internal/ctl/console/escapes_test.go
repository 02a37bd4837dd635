package console

import "testing"

func TestTailText(t *testing.T) {
	for _, tt := range []struct{ name, text, pipe, terminal string }{
		{name: "plain", text: "a\tb\r\nc\n", pipe: "a\tb\r\nc\n", terminal: "a\tb\r\nc\n"},
		{name: "colours", text: "\x1b[31ma\nb", pipe: "\x1b[31ma\nb", terminal: "\x1b[31ma\nb\x1b[0m"},
		{name: "title and cursor", text: "\x1b]0;x\x07a\x1b[2Jb", pipe: "ab", terminal: "ab"},
		{name: "unfinished title", text: "\x1b]0;x\na\x07", pipe: "\\x1b]0;x\na\\x07", terminal: "\\x1b]0;x\na\\x07"},
		{name: "other controls", text: "a\x00\b\x1b", pipe: `a\x00\x08\x1b`, terminal: `a\x00\x08\x1b`},
		{name: "direction of writing", text: "a\u202e", pipe: "a\u202e", terminal: `a\u202e`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := FormatTail(tt.text, false); got != tt.pipe {
				t.Errorf("in a pipe: got %q, want %q", got, tt.pipe)
			}
			if got := FormatTail(tt.text, true); got != tt.terminal {
				t.Errorf("on a terminal: got %q, want %q", got, tt.terminal)
			}
		})
	}
}

// TestLogText checks that escape sequences in a log are removed, except for colours on a terminal.
func TestLogText(t *testing.T) {
	for text, want := range map[string][2]string{
		"plain":                         {"plain", "plain"},
		"\x1b[31mFAILED\x1b(B\x1b[m: 3": {"FAILED: 3", "\x1b[31mFAILED\x1b[m: 3\x1b[0m"},
		"\x1b[?25lworking\x1b[?25h\x1b[2K\x1b[1;1H":                 {"working", "working\x1b[0m"},
		"\x1b]0;title\x07a\x1b]8;;http://x\x1b\\b\x1bMc\x1b=d\x1b7": {"abcd", "abcd\x1b[0m"},
		"\x1b[>4;1mx\x1b[38:2::1:2:3my":                             {"xy", "x\x1b[38:2::1:2:3my\x1b[0m"},
		"\x1bP1$r0m\x1b\\z\x1b":                                     {`z\x1b`, "z\\x1b\x1b[0m"},
		"a\x07\u202eb\x1b[0m":                                       {`a\x07\u202eb`, "a\\x07\\u202eb\x1b[0m\x1b[0m"},
	} {
		if file, terminal := FormatLogLine(text, false), FormatLogLine(text, true); file != want[0] ||
			terminal != want[1] {
			t.Errorf("%q: %q, and %q on a terminal", text, file, terminal)
		}
	}
}

func TestVisible(t *testing.T) {
	if got := Sanitize("a\tb\x1b[31mc\nd\xff\u0085é\u202e"); got != "a\tb\\x1b[31mc\\x0ad\uFFFD\\x85é\\u202e" {
		t.Errorf("%q", got)
	}
}
