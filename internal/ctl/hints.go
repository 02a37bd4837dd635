package ctl

import (
	"fmt"
	"io"
	"os"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// advise prints lines that this client adds to the output of a command of Supervisor or Supvisors. Scripts compare
// that output, often with 2>&1, so the lines go to standard error, and only if that is not redirected.
func (c *control) advise(text string) {
	if !c.hidesAdvice {
		fmt.Fprint(c.errOut, text)
	}
}

// advisef is like advise for one line, which may quote the server.
func (c *control) advisef(format string, args ...any) {
	c.advise(console.Sanitize(fmt.Sprintf(format, args...)) + "\n")
}

// adviseOnScreen is like advisef for a remark on a line of standard output. That line must be on a terminal.
func (c *control) adviseOnScreen(format string, args ...any) {
	if isTerminal(c.out) {
		c.advisef(format, args...)
	}
}

// isRedirected reports whether a stream is a file, a pipe or a socket instead of a terminal.
func isRedirected(stream io.Writer) bool {
	file, ok := stream.(*os.File)
	return ok && !console.IsTerminal(file)
}

// isTerminal reports whether a stream is a terminal. A buffer is neither a terminal nor redirected.
func isTerminal(stream io.Writer) bool {
	file, ok := stream.(*os.File)
	return ok && console.IsTerminal(file)
}

// printWithHint prints a line of Supervisor or Supvisors, and a hint about the named process. The hint may be empty.
func (c *control) printWithHint(line, name, hint string) {
	// For MCP, the hint follows a semicolon, by which mcp.FormatResult recognizes quoted output of a program.
	if c.isMCPCall && hint != "" {
		c.printDiagnostic("%s; %s", line, hint)
		return
	}
	c.printDiagnostic("%s", line)
	c.printHint(name, hint)
}

// failWithHint is like printWithHint, and also sets the exit status.
func (c *control) failWithHint(status int, line, name, hint string) {
	c.exitStatus = status
	c.failed = true
	c.printWithHint(line, name, hint)
}

// printHint gives advice about the named process, unless the hint is empty. A refusal for lack of a majority is not
// advice, and Supervisor never gives it, so scripts receive it too.
func (c *control) printHint(name, hint string) {
	switch {
	case ops.NoMajority.IsIn(hint):
		c.notef("%s: %s", name, hint)
	case hint != "":
		c.advisef("%s: %s", name, hint)
	}
}

// faultHint returns the explanation that the daemon appends to Supervisor's text of a fault, or "".
func faultHint(text string) string {
	_, hint := ops.CutHint(text)
	return hint
}
