package ctl

import (
	"slices"
	"strings"
)

// Scripts compare the lines that Supervisor and Supvisors print. Therefore, everything that this client adds to such a
// line goes to standard error, on a line of its own.

// printWithHint prints a line of Supervisor or Supvisors, and a hint about the named process. The hint may be empty.
func (c *control) printWithHint(line, name, hint string) {
	if c.assistant && hint != "" { // markOutput finds the quoted output of a program by the semicolon.
		c.complainf("%s; %s", line, hint)
		return
	}
	c.complainf("%s", line)
	c.printHint(name, hint)
}

// failWithHint is printWithHint for a failure. It sets the exit status.
func (c *control) failWithHint(status int, line, name, hint string) {
	c.exit = status
	c.failed = true
	c.printWithHint(line, name, hint)
}

// printHint writes a hint about the named process to standard error, unless the hint is empty.
func (c *control) printHint(name, hint string) {
	if hint != "" {
		c.notef("%s: %s", name, hint)
	}
}

// faultHint returns the explanation that the daemon appends to Supervisor's text of a fault, or "".
func faultHint(text string) string {
	_, hint, _ := strings.Cut(text, "; ")
	return hint
}

// groupHint returns the hint for a user who has written the name of a group for that of a process, or "".
func groupHint(known []record, name string) string {
	if !slices.ContainsFunc(known, func(info record) bool { return info.text("group") == name }) {
		return ""
	}
	return "it is a group: " + name + ":*"
}
