package doctor

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/supvisors/supvisors/internal/state/history/crash"
)

// These constants limit the output that a problem quotes.
const (
	excerptLines = 5
	excerptWidth = 300
)

// longOutputLines is the number of lines that a crash report keeps. Such output may have lost its beginning.
const longOutputLines = 50

var colorCode = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\x1b\\[[0-9;]*m") })

// Excerpt returns the last lines of some output. If an earlier line names an exception, the excerpt begins with that
// line, because stack traces and the messages of a server's shutdown often follow the cause. Short output without an
// exception keeps its first line, because programs print a usage text below the error.
func Excerpt(output []string) []string { return excerpt(output, shorten) }

func excerpt(output []string, format func(string) string) (lines []string) {
	for _, line := range output {
		if line = format(line); line != "" {
			lines = append(lines, line)
		}
	}
	first := max(0, len(lines)-excerptLines)
	switch cause := crash.FindCause(output); {
	case first == 0:
	case cause >= 0 && !slices.Contains(lines[first:], format(output[cause])):
		lines[first] = format(output[cause])
	case cause < 0 && len(output) < longOutputLines:
		lines[first] = lines[0]
	}
	return slices.Clone(lines[first:])
}

// summarizeCrash returns the last line of the output that names an exception. Without one, it returns the description
// of the exit and the last line, which may be unrelated.
func summarizeCrash(exit string, output []string) string {
	if i := crash.FindCause(output); i >= 0 {
		return output[i]
	}
	if len(output) == 0 {
		return exit
	}
	return exit + "; last output: " + output[len(output)-1]
}

// shortenIndented is like shorten, but keeps the indentation of a line that is not blank.
func shortenIndented(line string) string {
	text := strings.TrimLeft(line, " \t")
	indent := strings.ReplaceAll(strings.TrimSuffix(line, text), "\t", "    ")
	return strings.TrimRight(indent[:min(len(indent), excerptWidth)]+shorten(text), " ")
}

// shorten returns a text as one printable line of limited length.
func shorten(text string) string {
	text = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) {
			return r
		}
		return ' '
	}, colorCode().ReplaceAllString(text, "")))
	if len(text) > excerptWidth {
		return strings.ToValidUTF8(text[:excerptWidth], "") + "…"
	}
	return text
}
