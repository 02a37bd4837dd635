package rules

import (
	"regexp"
	"slices"
	"strconv"
	"sync"
)

// maxReferences limits a chain of model references to three elements: the program, its model, and that model's
// model.
const maxReferences = 3

// A Set holds the rules from one or more files. A nil *Set is valid and has no rules. A Set is immutable and
// safe for concurrent use.
type Set struct {
	applications map[string]*application
	patterns     []*application // patterns lists the applications with a pattern, in order of first appearance.
	models       map[string]*program
	aliases      []alias // aliases is in the order in which the alias names first appear.

	all       []*application // all lists every application element, including overridden ones.
	allModels []*program     // allModels lists every named model element, including overridden ones.

	fallback *Set // fallback is nil unless WithFallback created the Set.
}

// selector holds the name and the pattern by which an application, program or model element is looked up.
type selector struct {
	element *element
	name    string   // name is empty if the element has no name.
	pattern string   // pattern is the source text of match.
	match   *Pattern // match is nil if the element has no valid pattern.
	invalid bool     // invalid is true if the element contains an error.
}

// isUnreachable reports whether the element has neither a name nor a pattern, so that no lookup can find it.
func (k *selector) isUnreachable() bool {
	_, ok := k.element.attr("pattern")
	return k.name == "" && !ok
}

// setting pairs a parsed rule element with the function that stores its value in a T.
type setting[T any] struct {
	element *element
	apply   func(*T)
}

type application struct {
	selector
	settings []setting[Application]
	programs map[string]*program
	patterns []*program // patterns lists the programs with a pattern, in order of first appearance.
	all      []*program // all lists every program element, including overridden ones.
}

// program is a parsed program or model element.
type program struct {
	selector
	settings  []setting[Program]
	reference string
}

type alias struct {
	element *element
	name    string
	names   []string
}

// Application returns the rules of the named application. It uses the element with that name or, failing that,
// the element whose pattern has the longest match. The starting strategy, normally from the
// [rpcinterface:supvisors] section, applies unless a rule overrides it.
func (s *Set) Application(name string, starting StartingStrategy) Application {
	if s.fallsBackForApplication(name) {
		return s.fallback.Application(name, starting)
	}
	app := s.ownApplication(name, starting)
	if s != nil && s.fallback != nil && s.fallback.Application(name, starting).Partition == Quorum {
		app.Partition = Quorum
	}
	return app
}

// ownApplication is like Application but ignores the fallback set.
func (s *Set) ownApplication(name string, starting StartingStrategy) Application {
	a := Application{Identifiers: Identifiers{Names: []string{"*"}}, StopSequence: -1, StartingStrategy: starting}
	if elt := s.findApplication(name); elt != nil {
		a.Managed = true
		for _, set := range elt.settings {
			set.apply(&a)
		}
	}
	a.Identifiers = s.resolveIdentifiers(a.Identifiers)
	a.normalize(name)
	return a
}

// Program returns the rules of a process. It uses the program element with the process's name or, failing that,
// the element whose pattern has the longest match. The element overrides the models that it references, which
// override the application's failure strategies and partition policy.
func (s *Set) Program(applicationName, processName string) Program {
	own := s.ownProgram(applicationName, processName)
	if s == nil || s.fallback == nil {
		return own
	}
	former := s.fallback.Program(applicationName, processName)
	chosen := own
	if s.fallsBackForProgram(applicationName, processName) {
		chosen = former
	}
	if own.Partition == Quorum || former.Partition == Quorum {
		chosen.Partition = Quorum
	}
	return chosen
}

// ownProgram is like Program but ignores the fallback set.
func (s *Set) ownProgram(applicationName, processName string) Program {
	elt, byPattern := s.findProgram(applicationName, processName)
	app := s.ownApplication(applicationName, Config)
	p, _ := s.resolveProgram(app, elt, byPattern)
	return p
}

// HasQuorum reports whether any application, program or model element has the partition policy Quorum.
func (s *Set) HasQuorum() bool {
	if s == nil {
		return false
	}
	if s.fallback.HasQuorum() {
		return true
	}
	quorum := func(p *program) bool { return applySettings(p.settings).Partition == Quorum }
	return slices.ContainsFunc(s.allModels, quorum) || slices.ContainsFunc(s.all, func(a *application) bool {
		return applySettings(a.settings).Partition == Quorum || slices.ContainsFunc(a.all, quorum)
	})
}

// applySettings returns a zero T with the given settings applied, and without any defaults.
func applySettings[T any](settings []setting[T]) (rule T) {
	for _, set := range settings {
		set.apply(&rule)
	}
	return rule
}

// resolveProgram returns the effective rules of a program element, and a message for each contradiction that it
// corrected.
func (s *Set) resolveProgram(app Application, elt *program, byPattern bool) (Program, []string) {
	p := Program{
		Identifiers:     Identifiers{Names: []string{"*"}},
		StopSequence:    -1,
		StartingFailure: app.StartingFailure,
		RunningFailure:  app.RunningFailure,
		Partition:       app.Partition,
	}
	for _, e := range slices.Backward(s.modelChain(elt)) {
		for _, set := range e.settings {
			set.apply(&p)
		}
	}
	p.Identifiers = s.resolveIdentifiers(p.Identifiers)
	changed := p.normalize(byPattern)
	return p, changed
}

// modelChain returns elt followed by the models that it references directly or indirectly, up to maxReferences
// elements.
func (s *Set) modelChain(elt *program) []*program {
	var chain []*program
	for elt != nil && len(chain) < maxReferences {
		chain = append(chain, elt)
		elt = s.models[elt.reference]
	}
	return chain
}

// normalize makes a program's rules consistent, as Supvisors does, and returns a message for each correction.
// "#" and "@" require a program pattern, and "@" overrides "#". A program outside the start sequence cannot be
// required, and only a step has a scope. The stop_sequence defaults to the start_sequence.
func (p *Program) normalize(byPattern bool) (changed []string) {
	if (p.Identifiers.Hash || p.Identifiers.At) && !byPattern {
		p.Identifiers = Identifiers{All: true}
		changed = append(changed, "# and @ need a program pattern, so they are ignored and all nodes are allowed")
	}
	if p.Identifiers.Hash && p.Identifiers.At {
		p.Identifiers.Hash = false
		changed = append(changed, "# and @ exclude each other: # is ignored")
	}
	if p.Required && p.StartSequence == 0 {
		p.Required = false
		changed = append(changed, "required needs a start_sequence: required is ignored")
	}
	if isStep := p.WaitExit && p.StartSequence > 0; p.Scope != AutoScope && !isStep {
		p.Scope = AutoScope
		changed = append(changed, "step_scope needs wait_exit and a start_sequence: step_scope is ignored")
	}
	if p.StopSequence < 0 {
		p.StopSequence = p.StartSequence
	}
	return changed
}

// numberSuffix matches the number at the end of an application name, which selects the node for the "#"
// identifier.
var numberSuffix = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[-_](\d+)$`)
})

// normalize makes an application's rules consistent, as Supvisors does. The stop_sequence defaults to the
// start_sequence. "#" requires a name that ends with a positive number, and "@" is valid only for programs. An
// application that misuses either may run on no node. If it misuses "#", it is also not started automatically.
func (a *Application) normalize(name string) {
	if a.StopSequence < 0 {
		a.StopSequence = a.StartSequence
	}
	at := a.Identifiers.At
	a.Identifiers.At = false
	switch {
	case a.Identifiers.Hash:
		if m := numberSuffix().FindStringSubmatch(name); m != nil {
			a.Number, _ = strconv.Atoi(m[1])
		}
		if a.Number < 1 {
			a.Number = 0
			a.StartSequence = 0
			a.Identifiers = Identifiers{}
			a.Warning = "# needs an application name that ends with - or _ and a number above 0: " +
				"the application cannot start on any node"
		}
	case at:
		a.Identifiers = Identifiers{}
		a.Warning = "@ is for programs, not for applications: the application cannot start on any node"
	}
}

// resolveIdentifiers expands aliases and converts "*", "#" and "@" to flags. Aliases are expanded in the order
// of their definition, so an alias may refer to later aliases.
func (s *Set) resolveIdentifiers(written Identifiers) Identifiers {
	names := slices.Clone(written.Names)
	if s != nil {
		for _, a := range s.aliases {
			if i := slices.Index(names, a.name); i >= 0 {
				names = slices.Replace(names, i, i+1, a.names...)
			}
		}
	}
	ids := Identifiers{
		Hash: slices.Contains(names, "#"),
		At:   slices.Contains(names, "@"),
		All:  slices.Contains(names, "*"),
	}
	for _, name := range names {
		if name != "" && name != "#" && name != "@" && !ids.All && !slices.Contains(ids.Names, name) {
			ids.Names = append(ids.Names, name)
		}
	}
	if ids.Names == nil && (ids.Hash || ids.At) {
		ids.All = true
	}
	return ids
}

// findApplication returns the element that matches an application name. It returns nil if there is none, or if
// that element is invalid.
func (s *Set) findApplication(name string) *application {
	if s == nil {
		return nil
	}
	a := s.applications[name]
	if a == nil {
		a = longestMatch(s.patterns, name)
	}
	if a == nil || a.invalid {
		return nil
	}
	return a
}

func (s *Set) findProgram(applicationName, processName string) (elt *program, byPattern bool) {
	a := s.findApplication(applicationName)
	if a == nil {
		return nil, false
	}
	return a.findProgram(processName)
}

func (a *application) findProgram(processName string) (elt *program, byPattern bool) {
	if p := a.programs[processName]; p != nil {
		return p, false
	}
	return longestMatch(a.patterns, processName), true
}

// matcher is an application or program element with a pattern.
type matcher interface {
	comparable
	find(name string) (length int, ok bool)
}

func (k *selector) find(name string) (length int, ok bool) { return k.match.find(name) }

// longestMatch returns the element whose pattern matches the most characters of name. In a tie, the first
// element wins.
func longestMatch[E matcher](elements []E, name string) E {
	var best E
	longest := -1
	for _, e := range elements {
		if n, ok := e.find(name); ok && n > longest {
			best = e
			longest = n
		}
	}
	return best
}
