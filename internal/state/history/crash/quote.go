package crash

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// These constants limit a quotation, which all nodes store and send as a part of a roll-out.
const (
	maxQuotedLines = 30
	maxQuotedBytes = 8 << 10
)

// QuotedLines returns the last lines of some output in printable form, with the beginning of a long trace. It returns
// nil if the output is blank. The caller must have masked the secrets.
func QuotedLines(output []string) []string {
	if LastLine(output) == "" {
		return nil
	}
	output = selectLines(output)
	// Long lines are shortened instead of dropping early lines, because the cause often comes first.
	for width := maxQuotedBytes; ; width /= 2 {
		var lines []string
		for _, line := range output {
			line = strings.Map(replaceUnprintable, colorCode().ReplaceAllString(line, ""))
			if len(line) > width {
				line = strings.ToValidUTF8(line[:width], "") + "…"
			}
			lines = append(lines, line)
		}
		if len(addMargins(lines)) <= maxQuotedBytes {
			return lines
		}
	}
}

// Quote returns a heading and the QuotedLines of some output, to be appended to a message. It returns "" if the output
// is blank.
func Quote(source string, output []string) string {
	lines := QuotedLines(output)
	if lines == nil {
		return ""
	}
	return fmt.Sprintf("\nthe last lines of %s:%s", source, addMargins(lines))
}

func addMargins(lines []string) string {
	const separator = "\n" + progress.QuoteMargin
	return separator + strings.Join(lines, separator)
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
	isQuoted := func(line string) bool { return strings.HasPrefix(line, progress.QuoteMargin) }
	for i, line := range lines {
		// The line before a quoted line is the heading.
		if !slices.ContainsFunc(lines[i:min(i+2, len(lines))], isQuoted) {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "\n")
}

// Summarize returns a failure as one line, for lists and logs: its cause, and the most telling line of its output.
func Summarize(f progress.Failure) string {
	text := strings.NewReplacer(":\n", ": ", "\n", "; ").Replace(f.Cause)
	label, line := "; last output: ", LastLine(f.Output)
	if i := FindCause(f.Output); i >= 0 && f.Output[i] != line {
		label, line = "; exception: ", f.Output[i]
	}
	line = strings.TrimSpace(line)
	if strings.Contains(text, line) {
		return text
	}
	return text + label + line
}
