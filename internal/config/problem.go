package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/process"
)

// Problem is one thing that is wrong in a configuration.
type Problem struct {
	Pos     ini.Position
	Section string // "" when it is not in a section
	Key     string // "" when it is not in an option
	Text    string // Supervisor's own text where it has one
	// Kind classifies Text. Subject is what the problem is about, for the kinds that say so.
	Kind    ini.Kind
	Subject string
	// Brief is Text without the place and the list of names that Supervisor appends. It is "" if Text has neither.
	Brief string
	// Sensitive means that Text may quote a secret. The methods of Problem and Error then leave Text out.
	Sensitive bool
}

// problemOf returns the problem that an error describes, without a place.
func problemOf(err error) Problem {
	p := Problem{Text: err.Error()}
	if e, ok := errors.AsType[*ini.Error](err); ok {
		p.Kind = e.Kind
		p.Subject = e.Subject
		if e.Brief != "" {
			p.Brief = strings.Replace(p.Text, e.Text, e.Brief, 1) // Other errors may wrap e.
		}
	} else if e, ok := errors.AsType[*listener.PortSyntaxError](err); ok {
		p.Kind = ini.KindBadInt
		p.Subject = e.Port
	} else if _, ok := errors.AsType[*listener.AddressError](err); ok {
		p.Kind = ini.KindBadAddress
	} else if errors.Is(err, process.ErrNoClosingQuotation) {
		p.Kind = ini.KindUnclosedQuote
	}
	return p
}

// at returns the problem with the given place.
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

// namesLine reports whether Text already has the number of the line.
func (p Problem) namesLine() bool {
	return p.Kind == ini.KindMissingSectionHeader || p.Kind == ini.KindBadLine || p.Kind == ini.KindBadEncoding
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
		return Problem{Pos: p.Pos, Section: p.Section, Key: p.Key, Sensitive: p.Sensitive}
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
	case named && !p.namesLine():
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
