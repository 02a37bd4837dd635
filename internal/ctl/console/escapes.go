package console

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

const resetColours = "\x1b[0m"

// Sanitize replaces control characters, except tabs, and Unicode bidirectional controls with visible escapes such
// as \x1b. Untrusted text can then be printed on a terminal safely.
func Sanitize(text string) string {
	if isPrintableASCII(text) {
		return text
	}
	text = strings.ToValidUTF8(text, "\uFFFD")
	var b strings.Builder
	copied := 0
	for i, r := range text {
		var escape string
		switch {
		case r > unicode.MaxLatin1 && unicode.Is(unicode.Bidi_Control, r):
			escape = fmt.Sprintf(`\u%04x`, r)
		case r != '\t' && unicode.IsControl(r):
			escape = fmt.Sprintf(`\x%02x`, r)
		default:
			continue
		}
		b.WriteString(text[copied:i])
		b.WriteString(escape)
		copied = i + utf8.RuneLen(r)
	}
	return b.String() + text[copied:]
}

func isPrintableASCII(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// SanitizeLines is like Sanitize, but keeps line feeds and carriage returns.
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

// escapeSequence matches terminal escape sequences (ECMA-48): control sequences, strings such as window titles,
// and short sequences such as ESC ( B, which "tput sgr0" prints. The first submatch is set for a colour
// sequence.
var escapeSequence = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(
		"\x1b(?:\\[([0-9;:]*m)|\\[[0-?]*[ -/]*[@-~]|[]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\\\)|[ -/]+[0-~]|[0-Z\\\\^-~])")
})

// FormatLogLine prepares a log line for printing. It keeps colours only for a terminal, and always removes all
// other escape sequences.
func FormatLogLine(text string, terminal bool) string {
	if !strings.Contains(text, "\x1b") {
		return Sanitize(text)
	}
	if terminal {
		return FilterEscapes(text, true, Sanitize) + resetColours
	}
	return FilterEscapes(text, false, Sanitize)
}

// FormatTail prepares a part of a log for the command tail. It keeps colours, even in a pipe, and removes all
// other escape sequences. For compatibility with Supervisor, a pipe receives the text unchanged if XML can carry
// it.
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
	for _, at := range escapeSequence().FindAllStringSubmatchIndex(text, -1) {
		b.WriteString(show(text[from:at[0]]))
		from = at[1]
		if isColour := at[2] >= 0; keepColours && isColour {
			b.WriteString(text[at[0]:at[1]])
		}
	}
	return b.String() + show(text[from:])
}
