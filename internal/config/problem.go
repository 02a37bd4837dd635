package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Problem is one thing that is wrong in a configuration.
type Problem struct {
	Pos     ini.Position
	Section string // "" when it is not in a section
	Key     string // "" when it is not in an option
	Text    string // Supervisor's own text where it has one
	// Sensitive means that Text may quote a secret. The methods of Problem and Error then leave Text out.
	Sensitive bool
}

// withheldText replaces the text of a sensitive problem.
const withheldText = "the message may quote a secret: run supvisors check to see it"

// Reveal returns a copy of the problem that prints its whole text. It is for users who may read the files.
func (p Problem) Reveal() Problem {
	p.Sensitive = false
	return p
}

// shownText returns Text, unless the problem is sensitive.
func (p Problem) shownText() string {
	if p.Sensitive {
		return withheldText
	}
	return p.Text
}

// place identifies the option of a problem. One problem for each option is reported.
func (p Problem) place() Problem {
	if p.Key != "" {
		p.Text = ""
	}
	return p
}

// String returns "file:line: [section] key: text (what to do)", without what is empty.
func (p Problem) String() string {
	where := ""
	if p.Pos.File != "" {
		where = p.Pos.String() + ": "
	}
	switch {
	case p.Key != "":
		where += "[" + p.Section + "] " + p.Key + ": "
	case p.Section != "":
		where += "[" + p.Section + "]: "
	}
	if cure := p.cure(); cure != "" {
		return where + p.shownText() + " (" + cure + ")"
	}
	return where + p.shownText()
}

// Error is all that keeps a configuration from being used.
type Error struct {
	Problems []Problem     // at least one, in the order in which Supervisor would meet them
	Warnings []Problem     // as in Config
	Document *ini.Document // what the files say; nil if one cannot be read
}

// Reveal returns a copy of the error that prints the whole text of its problems. Never log or record that copy.
func (e *Error) Reveal() *Error {
	revealed := *e
	revealed.Problems = make([]Problem, len(e.Problems))
	for i, p := range e.Problems {
		revealed.Problems[i] = p.Reveal()
	}
	return &revealed
}

// Error lists all problems, one per line with its place.
func (e *Error) Error() string {
	lines := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// Text returns the first problem in Supervisor's words alone: what is on standard error after "Error: ".
func (e *Error) Text() string { return e.Problems[0].shownText() }

// Explained returns the first problem in one line, for the CANT_REREAD fault: Supervisor's words, then the place and the cure if the words lack them.
func (e *Error) Explained() string {
	p := e.Problems[0]
	if p.Sensitive {
		return p.String()
	}
	var more []string
	switch named := strings.Contains(p.Text, ini.Repr(p.Pos.File)); {
	case p.Pos.Line == 0:
	case named && !strings.Contains(p.Text, "line"):
		more = append(more, fmt.Sprintf("line %d", p.Pos.Line))
	case !named:
		more = append(more, p.Pos.String())
	}
	switch kind, _, _ := strings.Cut(p.Section, ":"); {
	case p.Key == "":
	case (slices.Contains(kindNames[:], kind) || kind == ProgramDefault) && !strings.Contains(p.Text, p.Section):
		more = append(more, "["+p.Section+"] "+p.Key)
	case !strings.Contains(p.Text, p.Key):
		more = append(more, p.Key)
	}
	if cure := p.cure(); cure != "" {
		more = append(more, cure)
	}
	if more == nil {
		return p.Text
	}
	return p.Text + " (" + strings.Join(more, ": ") + ")"
}
