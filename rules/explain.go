package rules

import (
	"fmt"
	"slices"
)

// Source identifies an XML element in a rules file. The zero value means no element.
type Source struct {
	File         string
	Line, Column int // Line and Column start at 1.
	// Name describes the element: `application "a"`, `program pattern "p"`, `model "m"`, or the name of a rule.
	Name string
}

// String returns "file:line:column".
func (s Source) String() string { return fmt.Sprintf("%s:%d:%d", s.File, s.Line, s.Column) }

// Decision holds the effective value of one rule and the origin of that value.
type Decision struct {
	Rule   string // Rule is the name of the XML element, such as start_sequence.
	Value  string
	Source Source // Source is the element that sets the value, or zero if no element does.
	By     string // By names the enclosing application, program or model, or the kind of default.
}

// Explanation shows where the effective rules of a process come from.
type Explanation struct {
	// Application is the matching application element, or zero if the application is not managed.
	Application      Source
	ApplicationRules []Decision
	// Program lists the matching program element and the models that it references. It is empty if no element
	// matches.
	Program []Source
	// ProgramRules includes step_scope only if an element sets it, because that rule has no default value.
	ProgramRules []Decision
	Notes        []string // Notes lists the adjustments that made the rules consistent.
}

// byDefault is the value of Decision.By for a rule that no element sets.
const byDefault = "default"

// Explain reports which XML elements determine the rules of a process. The rule values in the Explanation are
// the same that [Set.Application] and [Set.Program] return. The parameter named starting is the default
// starting strategy, as in Set.Application.
func (s *Set) Explain(applicationName, processName string, starting StartingStrategy) Explanation {
	if s.fallsBackForApplication(applicationName) {
		return s.fallback.Explain(applicationName, processName, starting)
	}
	var e Explanation
	app := s.Application(applicationName, starting)
	var set []setting[Application]
	if elt := s.findApplication(applicationName); elt != nil {
		e.Application = elt.source()
		set = elt.settings
	}
	for _, f := range applicationFields {
		d := Decision{Rule: f.name, Value: f.format(app), By: byDefault}
		if last := lastSetting(set, f.name); last != nil {
			d.Source = last.source(f.name)
			d.By = e.Application.Name
		} else if f.name == "starting_strategy" {
			d.By = "the configuration"
		} else if f.name == "stop_sequence" {
			d.By = "as start_sequence"
		}
		e.ApplicationRules = append(e.ApplicationRules, d)
	}
	if app.Warning != "" {
		e.Notes = append(e.Notes, app.Warning)
	}
	if s.fallsBackForProgram(applicationName, processName) {
		former := s.fallback.Explain(applicationName, processName, starting)
		e.Program = former.Program
		e.ProgramRules = former.ProgramRules
	} else {
		s.explainProgram(&e, applicationName, processName, s.ownApplication(applicationName, starting))
	}
	if s != nil && s.fallback != nil {
		explainKeptQuorum(e.ProgramRules, s.Program(applicationName, processName).Partition)
	}
	return e
}

func (s *Set) explainProgram(e *Explanation, applicationName, processName string, app Application) {
	elt, byPattern := s.findProgram(applicationName, processName)
	p, changed := s.resolveProgram(app, elt, byPattern)
	e.Notes = append(e.Notes, changed...)
	chain := s.modelChain(elt)
	for _, link := range chain {
		e.Program = append(e.Program, link.source())
	}
	for _, f := range programFields {
		d := Decision{Rule: f.name, Value: f.format(p), By: byDefault}
		if i := slices.IndexFunc(chain, func(p *program) bool {
			return lastSetting(p.settings, f.name) != nil
		}); i >= 0 {
			d.Source = lastSetting(chain[i].settings, f.name).source(f.name)
			d.By = e.Program[i].Name
		} else if f.name == "step_scope" {
			continue
		} else if f.name == "stop_sequence" {
			d.By = "as start_sequence"
		} else if of := decisionOf(e.ApplicationRules, f.name); inheritedRules[f.name] && of.By != byDefault {
			d.Source = of.Source
			d.By = of.By
		}
		e.ProgramRules = append(e.ProgramRules, d)
	}
}

// inheritedRules lists the rules that a program inherits from its application.
var inheritedRules = map[string]bool{
	"starting_failure_strategy": true,
	"running_failure_strategy":  true,
	"partition_policy":          true,
}

func decisionOf(decisions []Decision, rule string) Decision {
	i := slices.IndexFunc(decisions, func(d Decision) bool { return d.Rule == rule })
	if i < 0 {
		return Decision{}
	}
	return decisions[i]
}

// lastSetting returns the last XML element that sets the named rule, or nil if there is none.
func lastSetting[T any](set []setting[T], name string) *element {
	for _, s := range slices.Backward(set) {
		if s.element.name == name {
			return s.element
		}
	}
	return nil
}

// FindProgram returns the program element that applies to the first of the process names that has one. It ignores
// the fallback set.
func (s *Set) FindProgram(applicationName string, processNames ...string) (source Source, found bool) {
	app := s.findApplication(applicationName)
	if app == nil {
		return Source{}, false
	}
	for _, name := range processNames {
		if p, _ := app.findProgram(name); p != nil {
			return p.source(), true
		}
	}
	return Source{}, false
}

func (e *element) source(name string) Source {
	return Source{File: e.file, Line: e.line, Column: e.column, Name: name}
}

// source returns the element's position, and describes the element by its tag and its name or pattern.
func (k *selector) source() Source {
	name := k.element.name
	if k.name != "" {
		name += fmt.Sprintf(" %q", k.name)
	}
	if k.match != nil {
		name += fmt.Sprintf(" pattern %q", k.pattern)
	}
	return k.element.source(name)
}
