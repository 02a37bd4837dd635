package crash

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// maxMessageLines is the greatest distance between the name of an exception and its first stack frame.
const maxMessageLines = 10

var (
	// exceptionLine matches the line in which common languages name the cause of a crash.
	exceptionLine = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(Error|Exception)(:([^:]|$)|\)$)|^(panic|(PHP )?[Ff]atal error):|panicked at` +
			`|^(\w+(\.|::))+[A-Z][a-z]\w*: ` + // a qualified class, such as psycopg2.errors.UndefinedTable
			`|:\d+:in .*\([A-Z][\w:]*\)$`) // Ruby
	})
	// frameLine matches a stack frame of the languages that print the cause first.
	frameLine = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\s*(from|at) .*(:\d|\)$)|^\s+(from|at) |^#\d+ |:\d+:in .[^']*'$` +
			`|^(Stack trace:|\[stacktrace\])`) // PHP and Laravel print these labels after the cause.
	})
	colorCode = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\x1b\\[[0-9;]*m") })
)

// FindCause returns the index of the line of output that names the last exception, or -1.
func FindCause(output []string) int {
	cause, isInTraceback := -1, false
	for i, line := range output {
		line = colorCode().ReplaceAllString(line, "")
		switch {
		case strings.HasPrefix(line, `  File "`):
			isInTraceback = true
		case exceptionLine().MatchString(strings.TrimSpace(line)), isInTraceback && !continuesTrace(line):
			cause = i // Python names the exception after the frames.
			isInTraceback = isInTraceback && continuesTrace(line)
		case frameLine().MatchString(line):
			heading := findHeading(output, i)
			if cause < 0 || heading > cause+maxMessageLines {
				cause = heading
			}
		}
	}
	return cause
}

// findHeading returns the index of the line that begins the trace to which line i belongs, or -1 if it is lost.
func findHeading(output []string, i int) int {
	for i >= 0 && continuesTrace(colorCode().ReplaceAllString(output[i], "")) {
		i--
	}
	return i
}

func continuesTrace(line string) bool {
	return line == "" || line[0] == ' ' || line[0] == '\t' || frameLine().MatchString(line)
}

// selectLines returns the last maxQuotedLines lines. If they lack the beginning of a trace, it replaces the first ones.
func selectLines(output []string) []string {
	const headLines = 8
	first := len(output) - maxQuotedLines
	if first <= 0 {
		return output
	}
	cause := FindCause(output)
	begin := cause
	if begin < 0 || begin >= first {
		begin = findHeading(output, first)
	}
	if begin < 0 || begin == first {
		return output[first:]
	}
	if cause >= begin+headLines && cause <= first+headLines {
		return output[first:] // The gap would swallow the cause.
	}
	return slices.Concat(output[begin:begin+headLines], []string{"  …"}, output[first+headLines+1:])
}
