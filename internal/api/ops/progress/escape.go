package progress

import (
	"fmt"
	"strings"
	"unicode"
)

// EscapeControls keeps the output of a command from controlling the client's terminal. Tabs and line ends stay.
func EscapeControls(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case unicode.Is(unicode.Bidi_Control, r):
			fmt.Fprintf(&b, `\u%04x`, r)
		case unicode.IsControl(r) && r != '\t' && r != '\n':
			fmt.Fprintf(&b, `\x%02x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
