package rules

import "fmt"

// A Problem is an error or a warning about a rules file.
type Problem struct {
	File         string
	Line, Column int    // Line and Column start at 1. They are 0 if the file cannot be read.
	Element      string // Element is the XPath of the element, or "" if the file is not valid XML.
	Text         string
	// Warning marks a problem that Supvisors only logs: the value is ignored, and the file is still used. Any
	// other problem rejects all files or, with LoadPartly, the affected application.
	Warning bool
}

// String returns "file:line:column: warning: element: text", without the parts that are empty.
func (p Problem) String() string {
	s := p.File + ": "
	if p.Line > 0 {
		s = fmt.Sprintf("%s:%d:%d: ", p.File, p.Line, p.Column)
	}
	if p.Warning {
		s += "warning: "
	}
	if p.Element != "" {
		s += p.Element + ": "
	}
	return s + p.Text
}
