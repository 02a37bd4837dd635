package rules

import (
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// Load reads the rules files in order. If any file has a Problem that is not a warning, the Set is nil: as in
// Supvisors, no file is applied.
//
// If two applications, or two programs of one application, have the same name, the first is used. For duplicate
// patterns, models and aliases, the last is used.
func Load(paths []string) (*Set, []Problem) { return LoadWith(paths, nil) }

// LoadWith is like [Load] but reads the files with read, which can, for example, verify signatures. If read is
// nil, os.ReadFile is used.
func LoadWith(paths []string, read func(path string) ([]byte, error)) (*Set, []Problem) {
	return load(newLoader(false), paths, read)
}

// LoadPartly is like [LoadWith], but an error inside an application only makes that application unmanaged. The
// Set is nil only if a file is unreadable or is not a rules document.
func LoadPartly(paths []string, read func(path string) ([]byte, error)) (*Set, []Problem) {
	return load(newLoader(true), paths, read)
}

func load(l *loader, paths []string, read func(path string) ([]byte, error)) (*Set, []Problem) {
	if read == nil {
		read = os.ReadFile
	}
	for _, path := range paths {
		data, err := read(path)
		if err != nil {
			l.rejectFile(Problem{File: path, Text: err.Error()})
			continue
		}
		l.read(path, data)
	}
	return l.finish()
}

// Parse is like [Load] for one rules file in memory. Problems report name as the file name.
func Parse(name string, data []byte) (*Set, []Problem) {
	l := newLoader(false)
	l.read(name, data)
	return l.finish()
}

// loader builds a Set from one or more files and collects their problems.
type loader struct {
	set          *Set
	problems     []Problem
	allowPartial bool // allowPartial limits the effect of an error to the element that contains it.
	rejected     bool // rejected is true if a whole file is unusable.
}

func newLoader(allowPartial bool) *loader {
	return &loader{
		allowPartial: allowPartial,
		set:          &Set{applications: map[string]*application{}, models: map[string]*program{}},
	}
}

func (l *loader) read(file string, data []byte) {
	root, problem := parseTree(file, data)
	if problem != nil {
		l.rejectFile(*problem)
		return
	}
	if root.name != "root" || root.space != "" {
		l.addError(root, "the root element must be <root>")
		l.rejected = true
		return
	}
	l.checkAttributes(root)
	l.checkNoText(root)
	for _, e := range root.children {
		switch {
		case e.space == "" && e.name == "alias":
			l.readAlias(e)
		case e.space == "" && e.name == "model":
			l.readModel(e)
		case e.space == "" && e.name == "application":
			l.readApplication(e)
		default:
			l.isolateErrors("the element is not used", func() {
				l.addError(e, "unknown element, expected alias, model or application")
			})
		}
	}
}

func (l *loader) readAlias(e *element) {
	name, ok := e.attr("name")
	invalid := l.isolateErrors("the alias is not used", func() {
		l.checkAttributes(e, "name")
		l.checkNoChildren(e)
		if !ok {
			l.addError(e, "the attribute name is missing")
		}
	})
	if invalid {
		return
	}
	text := e.text.String()
	if text == "" {
		l.addWarning(e, "an empty alias is ignored")
		return
	}
	a := alias{element: e, name: name, names: splitNames(text)}
	for i, old := range l.set.aliases {
		if old.name == name {
			l.addWarning(e, "replaces the alias at %s", old.element.position())
			l.set.aliases[i] = a
			return
		}
	}
	l.set.aliases = append(l.set.aliases, a)
}

func (l *loader) readModel(e *element) {
	var m *program
	invalid := l.isolateErrors("the applications that refer to the model are not managed",
		func() { m = l.readProgram(e) })
	m.invalid = invalid
	if m.match != nil {
		l.addWarning(e, "the pattern of a model is ignored")
	}
	if m.name == "" {
		l.addWarning(e, "a model without a name is never used")
		return
	}
	l.set.allModels = append(l.set.allModels, m)
	if old := l.set.models[m.name]; old != nil {
		l.addWarning(e, "replaces the model at %s", old.element.position())
	}
	l.set.models[m.name] = m
}

func (l *loader) readApplication(e *element) {
	a := &application{programs: map[string]*program{}}
	a.invalid = l.isolateErrors("the application is not managed", func() { l.readRules(e, a) })
	l.set.all = append(l.set.all, a)
	if a.isUnreachable() {
		l.addWarning(e, "an application without a name or a pattern is never used")
	}
	if a.name != "" {
		addNamed(l, l.set.applications, a)
	}
	if a.match != nil {
		l.set.patterns = addPattern(l, l.set.patterns, a)
	}
}

func (l *loader) readRules(e *element, a *application) {
	a.selector = l.readSelector(e)
	var seen []string
	for _, child := range e.children {
		if child.space == "" && child.name == "program" {
			l.addError(child, "put it inside <programs>, which holds all programs of the application")
			continue
		}
		seen = l.checkOnce(child, seen)
		if child.space == "" && child.name == "programs" {
			l.readPrograms(child, a)
		} else {
			a.settings = readField(l, child, applicationFields, a.settings)
		}
	}
}

func (l *loader) readPrograms(e *element, a *application) {
	l.checkAttributes(e)
	l.checkNoText(e)
	for _, child := range e.children {
		if child.space != "" || child.name != "program" {
			l.addError(child, "unknown element, expected program")
			continue
		}
		p := l.readProgram(child)
		a.all = append(a.all, p)
		if p.isUnreachable() {
			l.addWarning(child, "a program without a name or a pattern is never used")
		}
		if p.name != "" {
			addNamed(l, a.programs, p)
		}
		if p.match != nil {
			a.patterns = addPattern(l, a.patterns, p)
		}
	}
}

// readProgram reads a program or model element. Both have the same schema.
func (l *loader) readProgram(e *element) *program {
	p := &program{selector: l.readSelector(e)}
	var seen []string
	for _, child := range e.children {
		seen = l.checkOnce(child, seen)
		if child.space == "" && child.name == "reference" {
			l.checkAttributes(child)
			l.checkNoChildren(child)
			p.reference = strings.TrimSpace(child.text.String())
		} else {
			p.settings = readField(l, child, programFields, p.settings)
		}
	}
	return p
}

// readSelector reads the name and pattern attributes of an application, program or model element.
func (l *loader) readSelector(e *element) selector {
	l.checkAttributes(e, "name", "pattern")
	l.checkNoText(e)
	k := selector{element: e}
	k.name, _ = e.attr("name")
	text, ok := e.attr("pattern")
	if !ok {
		return k
	}
	match, err := compileSelector(text)
	if err != nil {
		l.addError(e, "the pattern is not a regular expression: %v", err)
	}
	k.pattern = text
	k.match = match
	return k
}

// readField parses the rule element e and appends its setting to set. It reports an invalid element as a
// problem.
func readField[T any](l *loader, e *element, fields []field[T], set []setting[T]) []setting[T] {
	i := slices.IndexFunc(fields, func(f field[T]) bool { return f.name == e.name && e.space == "" })
	if i < 0 {
		l.addError(e, "unknown element%s", adviseElement(e, fields))
		return set
	}
	l.checkAttributes(e)
	l.checkNoChildren(e)
	setter, err := fields[i].read(e.text.String())
	switch {
	case errors.Is(err, errIgnored):
		l.addWarning(e, "%v", err)
	case err != nil:
		l.addError(e, "%v", err)
	default:
		set = append(set, setting[T]{element: e, apply: setter})
	}
	return set
}

// adviseElement returns the end of the message about an unknown element, that is, an element that is not in fields.
func adviseElement[T any](e *element, fields []field[T]) string {
	switch {
	case e.space != "":
		return "; remove its XML namespace"
	case e.name == "reference", slices.Contains(fieldNames(programFields), e.name):
		return " here: put it inside <program>"
	case e.name == "programs", slices.Contains(fieldNames(applicationFields), e.name):
		return " here: put it directly inside <application>"
	}
	return ", expected one of the rules " + strings.Join(fieldNames(fields), ", ")
}

func addNamed[E interface{ self() *selector }](l *loader, named map[string]E, e E) {
	k := e.self()
	if first, taken := named[k.name]; taken {
		l.addWarning(k.element, "the name is already in use: only the first element with this name applies, at %s",
			first.self().element.position())
		return
	}
	named[k.name] = e
}

// addPattern appends e to list, or replaces the entry that has the same pattern.
func addPattern[E interface{ self() *selector }](l *loader, list []E, e E) []E {
	for i, old := range list {
		if old.self().pattern == e.self().pattern {
			l.addWarning(e.self().element, "replaces the same pattern at %s", old.self().element.position())
			list[i] = e
			return list
		}
	}
	return append(list, e)
}

func (k *selector) self() *selector { return k }

// schemaHints lists the attributes that point XML editors to the schema. They are allowed on every element.
var schemaHints = []xml.Name{
	{Space: "http://www.w3.org/2001/XMLSchema-instance", Local: "noNamespaceSchemaLocation"},
	{Space: "http://www.w3.org/2001/XMLSchema-instance", Local: "schemaLocation"},
}

func (l *loader) checkAttributes(e *element, allowed ...string) {
	var seen []xml.Name
	for _, a := range e.attrs {
		declaration := a.Name.Space == "xmlns" || a.Name == xml.Name{Local: "xmlns"}
		switch {
		case slices.Contains(seen, a.Name):
			l.addError(e, "the attribute %s is given twice", a.Name.Local)
		case declaration || slices.Contains(schemaHints, a.Name) ||
			a.Name.Space == "" && slices.Contains(allowed, a.Name.Local):
		case isRule(a.Name.Local):
			l.addError(e, "unknown attribute %s: a rule is an element, such as <%[1]s>%s</%[1]s>", a.Name.Local, a.Value)
		default:
			l.addError(e, "unknown attribute %s", a.Name.Local)
		}
		seen = append(seen, a.Name)
	}
}

func (l *loader) checkNoText(e *element) {
	if strings.TrimSpace(e.text.String()) != "" {
		l.addError(e, "text is not allowed between elements")
	}
}

func (l *loader) checkNoChildren(e *element) {
	for _, child := range e.children {
		l.addError(child, "no element is allowed here")
	}
}

func (l *loader) checkOnce(e *element, seen []string) []string {
	if slices.Contains(seen, e.name) {
		l.addError(e, "the element is given twice")
	}
	return append(seen, e.name)
}

// isolateErrors calls read and reports whether it recorded an error. For LoadPartly, it appends the
// consequence, effect, to each new error message.
func (l *loader) isolateErrors(effect string, read func()) (invalid bool) {
	before := len(l.problems)
	read()
	for i := range l.problems[before:] {
		if p := &l.problems[before+i]; !p.Warning {
			invalid = true
			if l.allowPartial {
				p.Text += "; " + effect
			}
		}
	}
	return invalid
}

func (l *loader) rejectFile(p Problem) {
	l.problems = append(l.problems, p)
	l.rejected = true
}

func (l *loader) addError(e *element, format string, args ...any) {
	l.addProblem(e, false, format, args...)
}

func (l *loader) addWarning(e *element, format string, args ...any) {
	l.addProblem(e, true, format, args...)
}

func (l *loader) addProblem(e *element, warning bool, format string, args ...any) {
	l.problems = append(l.problems, Problem{
		File:    e.file,
		Line:    e.line,
		Column:  e.column,
		Element: e.path(),
		Text:    fmt.Sprintf(format, args...),
		Warning: warning,
	})
}
