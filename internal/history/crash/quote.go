package crash

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// These constants limit a quotation, which all nodes store and send as a part of a roll-out.
const (
	maxQuotedLines = 30
	maxQuotedBytes = 8 << 10
)

// quoteMargin begins each quoted line, so that output cannot pass for a message of the daemon.
const quoteMargin = "| "

// Quote returns a heading and the last lines of some output, with the beginning of a long trace, to be appended to a
// message. It returns "" if the output is blank. The caller must have masked the secrets.
func Quote(source string, output []string) string {
	if LastLine(output) == "" {
		return ""
	}
	output = selectLines(output)
	// Long lines are shortened instead of dropping early lines, because the cause often comes first.
	for width := maxQuotedBytes; ; width /= 2 {
		var b strings.Builder
		for _, line := range output {
			line = strings.Map(replaceUnprintable, colorCode().ReplaceAllString(line, ""))
			if len(line) > width {
				line = strings.ToValidUTF8(line[:width], "") + "…"
			}
			b.WriteString("\n" + quoteMargin + line)
		}
		if b.Len() <= maxQuotedBytes {
			return fmt.Sprintf("\nthe last lines of %s:%s", source, b.String())
		}
	}
}

func replaceUnprintable(r rune) rune {
	if r == '\t' || unicode.IsGraphic(r) {
		return r
	}
	return ' '
}

// RemoveQuotes returns a message without the results of Quote, for tables, logs and notifications.
func RemoveQuotes(message string) string {
	var kept []string
	lines := strings.Split(message, "\n")
	isQuoted := func(line string) bool { return strings.HasPrefix(line, quoteMargin) }
	for i, line := range lines {
		// The line before a quoted line is the heading.
		if !slices.ContainsFunc(lines[i:min(i+2, len(lines))], isQuoted) {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "\n")
}

// Unquote returns the lines of a message without the headings and margins of Quote, for callers that add a margin of
// their own. It omits a line that only repeats a quoted line after a label.
func Unquote(message string) (kept []string) {
	lines := strings.Split(message, "\n")
	for i, line := range lines {
		text, isQuoted := strings.CutPrefix(line, quoteMargin)
		isBeforeQuote := i+1 < len(lines) && strings.HasPrefix(lines[i+1], quoteMargin)
		_, value, hasLabel := strings.Cut(line, ": ")
		isRepeated := hasLabel && slices.Contains(lines, quoteMargin+value)
		if i == 0 || isQuoted || !isBeforeQuote && !isRepeated {
			kept = append(kept, text)
		}
	}
	return kept
}

// CutAfterQuotes splits a message after its last quoted line. The lines that follow it are hints.
func CutAfterQuotes(message string) (before string, hints []string) {
	lines := strings.Split(message, "\n")
	for i, line := range slices.Backward(lines) {
		if strings.HasPrefix(line, quoteMargin) {
			return strings.Join(lines[:i+1], "\n"), lines[i+1:]
		}
	}
	return message, nil
}
