package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/process"
)

// Problem is one error or warning in a configuration.
type Problem struct {
	Pos ini.Position
	// Section is empty if the problem does not concern a section.
	Section string
	// Key is the name of the option, or empty if the problem does not concern an option.
	Key string
	// Text is the message. It matches Supervisor's message if Supervisor reports the same problem.
	Text string
	// Kind classifies the problem. For some kinds, Subject holds the offending name or value.
	Kind    ini.Kind
	Subject string
	// Brief is Text without the location and the list of names that Supervisor appends. It is empty if Text has
	// neither.
	Brief string
	// Sensitive means that Text may quote a secret. The methods of Problem and Error then leave Text out.
	Sensitive bool
}

// problemOf converts an error into a Problem that has no position yet.
func problemOf(err error) Problem {
	p := Problem{Text: err.Error()}
	if e, ok := errors.AsType[*ini.Error](err); ok {
		p.Kind = e.Kind
		p.Subject = e.Subject
		if e.Brief != "" {
			p.Brief = strings.Replace(p.Text, e.Text, e.Brief, 1) // Other errors may wrap e.
		}
	} else if e, ok := errors.AsType[*hostport.PortSyntaxError](err); ok {
		p.Kind = ini.KindBadInt
		p.Subject = e.Port
	} else if _, ok := errors.AsType[*hostport.AddressError](err); ok {
		p.Kind = ini.KindBadAddress
	} else if errors.Is(err, process.ErrNoClosingQuotation) {
		p.Kind = ini.KindUnclosedQuote
	}
	return p
}

// at returns a copy of the problem with the given position, section and option.
func (p Problem) at(pos ini.Position, section, key string) Problem {
	p.Pos = pos
	p.Section = section
	p.Key = key
	return p
}

// BriefText returns Brief, or Text if the problem has no shorter form. Like Text, it may quote a secret.
func (p Problem) BriefText() string { return cmp.Or(p.Brief, p.Text) }

// lacksEnvironmentVariable reports whether the problem is an expansion %(ENV_X)s of a variable that is not set.
func (p Problem) lacksEnvironmentVariable() bool {
	return p.Kind == ini.KindUnknownVariable && strings.HasPrefix(p.Subject, "ENV_")
}

// hasLineNumber reports whether Text already contains the line number.
func (p Problem) hasLineNumber() bool {
	return p.Kind == ini.KindMissingSectionHeader || p.Kind == ini.KindBadLine || p.Kind == ini.KindBadEncoding
}

// withheldText replaces the text of a sensitive problem.
const withheldText = "the message may quote a secret: run supvisors check to see it"

// Reveal returns a copy of the problem that prints its whole text. It is for users who may read the files.
func (p Problem) Reveal() Problem {
	p.Sensitive = false
	return p
}

// redactedText returns Text, or a placeholder if the problem is sensitive.
func (p Problem) redactedText() string {
	if p.Sensitive {
		return withheldText
	}
	return p.Text
}

// dedupKey returns a map key that is equal for all problems of one option, so that only the first is reported.
func (p Problem) dedupKey() Problem {
	if p.Key != "" {
		return Problem{Pos: p.Pos, Section: p.Section, Key: p.Key, Sensitive: p.Sensitive}
	}
	return p
}

// String formats the problem as "file:line: [section] key: text (hint)". It omits empty parts.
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
	if hint := p.hint(); hint != "" {
		return where + p.redactedText() + " (" + hint + ")"
	}
	return where + p.redactedText()
}

// Error holds all problems that make a configuration unusable.
type Error struct {
	// Problems holds at least one error, in the order in which Supervisor would find them.
	Problems []Problem
	// Warnings holds the problems that would not have stopped the daemon.
	Warnings []Problem
	// Document holds the parsed files. It is nil if a file could not be read.
	Document *ini.Document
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

// Error lists all problems with their positions, one per line.
func (e *Error) Error() string {
	lines := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// Text returns only the message of the first problem, which Supervisor prints on standard error after "Error:
// ".
func (e *Error) Text() string { return e.Problems[0].redactedText() }

// Explained returns the first problem on one line, for the CANT_REREAD fault of the RPC API. It appends the
// position and a hint to Supervisor's message.
func (e *Error) Explained() string {
	p := e.Problems[0]
	if p.Sensitive {
		return p.String()
	}
	var more []string
	switch named := strings.Contains(p.Text, ini.Repr(p.Pos.File)); {
	case p.Pos.Line == 0:
	case named && !p.hasLineNumber():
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
	if hint := p.hint(); hint != "" {
		more = append(more, hint)
	}
	if more == nil {
		return p.Text
	}
	return p.Text + " (" + strings.Join(more, ": ") + ")"
}
