package progress

import (
	"fmt"
	"unicode"
	"unicode/utf8"
)

// EscapeControls keeps the output of a command from controlling the client's terminal. Tabs and line ends stay.
func EscapeControls(text string) string {
	escaped := make([]byte, 0, len(text))
	for _, r := range text {
		switch {
		case unicode.Is(unicode.Bidi_Control, r):
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		case unicode.IsControl(r) && r != '\t' && r != '\n':
			escaped = fmt.Appendf(escaped, `\x%02x`, r)
		default:
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	return string(escaped)
}
