package ctl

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
			if got := tailText(tt.text, false); got != tt.pipe {
				t.Errorf("in a pipe: got %q, want %q", got, tt.pipe)
			}
			if got := tailText(tt.text, true); got != tt.terminal {
				t.Errorf("on a terminal: got %q, want %q", got, tt.terminal)
			}
		})
	}
}
