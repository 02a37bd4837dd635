package console

import (
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// WrapWords fills lines of the given width with words. The first line begins with first, and the others with rest.
// Unlike ansi.Wrap, it does not break at hyphens, so that names and flags can be copied. A long word such as a URL may
// exceed the width.
func WrapWords(first, rest string, words []string, width int) []string {
	lines := []string{first}
	for i, word := range words {
		switch last := &lines[len(lines)-1]; {
		case i == 0:
			*last += word
		case ansi.StringWidth(*last+" "+word) <= width:
			*last += " " + word
		default:
			lines = append(lines, rest+word)
		}
	}
	return lines
}

// WrapAfter wraps a text that follows a prefix. The further lines are indented as far as the prefix is wide.
func WrapAfter(prefix, text string, width int) []string {
	return WrapWords(prefix, strings.Repeat(" ", ansi.StringWidth(prefix)), strings.Fields(text), width)
}
