package console

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

const resetColours = "\x1b[0m"

// Sanitize shows control characters as what they are, those that turn the direction of writing too, so that text of others stays text on a terminal.
func Sanitize(text string) string {
	var b strings.Builder
	for _, r := range strings.ToValidUTF8(text, "\uFFFD") {
		switch {
		case unicode.Is(unicode.Bidi_Control, r):
			fmt.Fprintf(&b, `\u%04x`, r)
		case r != '\t' && unicode.IsControl(r):
			fmt.Fprintf(&b, `\x%02x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// SanitizeLines is Sanitize for a text of several lines. It keeps line feeds and carriage returns.
func SanitizeLines(text string) string {
	var b strings.Builder
	for {
		end := strings.IndexAny(text, "\r\n")
		if end < 0 {
			return b.String() + Sanitize(text)
		}
		b.WriteString(Sanitize(text[:end]) + text[end:end+1])
		text = text[end+1:]
	}
}

// escapes finds what is for a terminal (ECMA-48): control sequences, of which m with numbers is the colour, strings such as titles, and short ones such as
// ESC ( B, with which tput sgr0 begins.
var escapes = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile("\x1b(?:\\[([0-9;:]*m)|\\[[0-?]*[ -/]*[@-~]|[]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\\\)|[ -/]+[0-~]|[0-Z\\\\^-~])")
})

// FormatLogLine shows the text of a line. Colours in it reach a terminal. They are left out elsewhere, and all other escape sequences everywhere.
func FormatLogLine(text string, terminal bool) string {
	if !strings.Contains(text, "\x1b") {
		return Sanitize(text)
	}
	if terminal {
		return FilterEscapes(text, true, Sanitize) + resetColours
	}
	return FilterEscapes(text, false, Sanitize)
}

// FormatTail returns a part of a log as tail prints it: with its colours, also in a pipe, and without any other escape
// sequence. A pipe gets a text unchanged if XML can carry it, as with Supervisor.
func FormatTail(text string, terminal bool) string {
	isLostInXML := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) }
	if !terminal && !strings.ContainsFunc(text, isLostInXML) {
		return text
	}
	text = FilterEscapes(text, true, SanitizeLines)
	if terminal && strings.Contains(text, "\x1b") { // The log may end before it switches a colour off.
		return text + resetColours
	}
	return text
}

// FilterEscapes removes the escape sequences from a text, except colours if keepColours is set. The text between the
// sequences passes through show.
func FilterEscapes(text string, keepColours bool, show func(string) string) string {
	var b strings.Builder
	from := 0
	for _, at := range escapes().FindAllStringSubmatchIndex(text, -1) {
		b.WriteString(show(text[from:at[0]]))
		from = at[1]
		if isColour := at[2] >= 0; keepColours && isColour {
			b.WriteString(text[at[0]:at[1]])
		}
	}
	return b.String() + show(text[from:])
}
