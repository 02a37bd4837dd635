package ctl

import (
	"slices"
	"strings"
)

// Scripts compare the lines that Supervisor and Supvisors print. Therefore, everything that this client adds to such a
// line goes to standard error, on a line of its own.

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

// groupHint returns a hint for a user who has given only the group of a process, and "" for any other name.
func groupHint(known []record, name string) string {
	for _, info := range known {
		if info.text("group") == name {
			return "it is a group: " + name + ":*"
		}
	}
	return ""
}

// nameHint is like groupHint, but also suggests the processes whose name the user has given without the group.
func nameHint(known []record, name string) string {
	var members []string
	for _, info := range known {
		if info.text("name") == name && !slices.Contains(members, info.namespec()) {
			members = append(members, info.namespec())
		}
	}
	if hint := groupHint(known, name); hint != "" || len(members) == 0 {
		return hint
	}
	return "did you mean " + strings.Join(members, " or ") + "?"
}
