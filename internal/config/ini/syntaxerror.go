package ini

import (
	"fmt"
	"strings"
)

// SyntaxError lists the lines of a file that cannot be parsed. Its message matches that of Python's
// configparser.
type SyntaxError struct {
	File string
	// NoHeader is true if parsing stopped at a line before the first section header. Lines then holds only that
	// line.
	NoHeader bool
	Lines    []BadLine
}

// BadLine is a line that is neither a section header nor an option. Text includes the line terminator.
type BadLine struct {
	Line int
	Text string
}

// Error implements error.
func (e *SyntaxError) Error() string {
	if e.NoHeader {
		return fmt.Sprintf("File contains no section headers.\nfile: %s, line: %d\n%s", Repr(e.File), e.Lines[0].Line,
			Repr(e.Lines[0].Text))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Source contains parsing errors: %s", Repr(e.File))
	for _, l := range e.Lines {
		fmt.Fprintf(&b, "\n\t[line %2d]: %s", l.Line, Repr(l.Text))
	}
	return b.String()
}
