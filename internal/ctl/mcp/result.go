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
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// maxResultChars and maxLineChars limit the length of a tool result and of each of its lines.
const maxResultChars, maxLineChars = 20000, 4000

// FormatResult converts the output of a command into a tool result. It escapes invisible characters, marks the
// output of programs, and truncates long text. If newestLast is set, truncation drops the first lines instead of
// the last.
func FormatResult(output string, newestLast bool) string {
	if output == "" {
		return "There is nothing to show."
	}
	lines := strings.Split(strings.TrimSuffix(secret.RedactCredentials(output), "\n"), "\n")
	if newestLast {
		slices.Reverse(lines)
	}
	room := maxResultChars - 100 // 100 characters are reserved for the truncation notice.
	for i, line := range lines {
		line = markOutput(escapeInvisible(line))
		if n := utf8.RuneCountInString(line); n > maxLineChars {
			line = fmt.Sprintf("%.*s [%d characters left out]", maxLineChars, line, n-maxLineChars)
		}
		room -= utf8.RuneCountInString(line) + 1
		if room < 0 {
			lines = append(lines[:i], fmt.Sprintf("[%d lines left out; narrow the request to see them]", len(lines)-i))
			break
		}
		lines[i] = line
	}
	if newestLast {
		slices.Reverse(lines)
	}
	return strings.Join(lines, "\n")
}

// trustedPrefix matches the start of a line that cannot contain output of a supervised program. The daemon
// quotes a program only after "| ", a colon, a semicolon or "waiting for".
var trustedPrefix = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^.*?(?:\| |: |; |waiting for )`)
})

// markOutput inserts "| " before the part of a line that may be untrusted output of a supervised program. A
// first word that ends with a colon is a process name, and is skipped.
func markOutput(line string) string {
	name := ""
	if first, rest, more := strings.Cut(line, " "); more && strings.HasSuffix(first, ":") {
		name = first + " "
		line = rest
	}
	trusted := trustedPrefix().FindString(line)
	if trusted == "" || strings.HasSuffix(trusted, "| ") {
		return name + line
	}
	return name + trusted + "| " + line[len(trusted):]
}

// escapeInvisible escapes control characters, and also the invisible characters that a language model would
// read although a person cannot see them.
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
