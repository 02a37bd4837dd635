package mcp

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// The limits of a result and of one of its lines, in characters.
const longestResult, longestLine = 20000, 4000

// FormatResult makes the output of a command a result for an assistant. If it is too long, the first lines are left out where the newest entry is last, else the last ones.
func FormatResult(output string, newestLast bool) string {
	if output == "" {
		return "There is nothing to show."
	}
	lines := strings.Split(strings.TrimSuffix(output, "\n"), "\n")
	if newestLast {
		slices.Reverse(lines)
	}
	room := longestResult - 100 // for the count
	for i, line := range lines {
		line = markOutput(escapeInvisible(line))
		if n := utf8.RuneCountInString(line); n > longestLine {
			line = fmt.Sprintf("%.*s [%d characters left out]", longestLine, line, n-longestLine)
		}
		room -= utf8.RuneCountInString(line) + 1
		if room < 0 {
			lines = append(lines[:i], fmt.Sprintf("[%d lines left out; narrow the question to see them]", len(lines)-i))
			break
		}
		lines[i] = line
	}
	if newestLast {
		slices.Reverse(lines)
	}
	return strings.Join(lines, "\n")
}

// ownWords matches the part of a line that no program has written. The daemon quotes a program only behind a colon, a semicolon or "waiting for".
var ownWords = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^.*?(?:\| |: |; |waiting for )`) })

// markOutput puts "| " before the part of a line that may have the output of a program. A first word with a colon is the name of a process.
func markOutput(line string) string {
	name := ""
	if first, rest, more := strings.Cut(line, " "); more && strings.HasSuffix(first, ":") {
		name = first + " "
		line = rest
	}
	own := ownWords().FindString(line)
	if own == "" || strings.HasSuffix(own, "| ") {
		return name + line
	}
	return name + own + "| " + line[len(own):]
}

// escapeInvisible also shows the characters that a model reads and a person does not see.
func escapeInvisible(text string) string {
	var b strings.Builder
	for _, r := range console.Sanitize(text) {
		switch {
		case r == '\t' || unicode.IsGraphic(r) &&
			!unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
			b.WriteRune(r)
		case r > 0xffff:
			fmt.Fprintf(&b, `\U%08x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.String()
}
