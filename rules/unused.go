package rules

import (
	"fmt"
	"maps"
	"slices"
)

// Unused returns a warning for each element that applies to none of the given processes. The map holds process
// names by application name. A reported element may still apply to processes on other nodes.
func (s *Set) Unused(processes map[string][]string) []Problem {
	var problems []Problem
	for _, e := range s.unusedElements(processes) {
		problems = append(problems, e.problem)
	}
	return problems
}

// UnmatchedPatterns returns the subset of the warnings of [Set.Unused] that concern a pattern without any
// match. Such a pattern may be meant for programs that are added later.
func (s *Set) UnmatchedPatterns(processes map[string][]string) []Problem {
	var problems []Problem
	for _, e := range s.unusedElements(processes) {
		if e.unmatched {
			problems = append(problems, e.problem)
		}
	}
	return problems
}

// An UnusedName is an application or program element whose name belongs to no group or process.
type UnusedName struct {
	// Problem is the warning that [Set.Unused] returns for the element.
	Problem Problem
	Name    string
	// IsProgram is false for an application element.
	IsProgram bool
	// Candidates lists, in sorted order, the names that the user may have meant: those that no other element uses.
	Candidates []string
}

// UnusedNames returns the unused elements that select by name instead of by pattern. Such a name is probably
// misspelled. The argument is the same as for [Set.Unused].
func (s *Set) UnusedNames(processes map[string][]string) []UnusedName {
	var names []UnusedName
	for _, e := range s.unusedElements(processes) {
		if e.selector.name != "" {
			names = append(names, UnusedName{
				Problem:    e.problem,
				Name:       e.selector.name,
				IsProgram:  e.selector.element.name == "program",
				Candidates: e.candidates,
			})
		}
	}
	return names
}

// unusedElement describes an application or program element that applies to no process.
type unusedElement struct {
	selector   *selector
	problem    Problem
	unmatched  bool // unmatched is true if the element has only a pattern, which matches nothing.
	candidates []string
}

// unclaimedNames returns the distinct names that no element has, in sorted order.
func unclaimedNames[E any](names []string, elements map[string]*E) []string {
	sorted := slices.Compact(slices.Sorted(slices.Values(names)))
	return slices.DeleteFunc(sorted, func(name string) bool { return elements[name] != nil })
}

func (s *Set) unusedElements(processes map[string][]string) []unusedElement {
	if s == nil {
		return nil
	}
	// applications maps each element to the application names that it applies to.
	applications := map[*application][]string{}
	groups := slices.Sorted(maps.Keys(processes))
	for _, name := range groups {
		if a := s.findApplication(name); a != nil {
			applications[a] = append(applications[a], name)
		}
	}
	var found []unusedElement
	for _, a := range s.all {
		names := applications[a]
		switch {
		case !s.isReachable(a), a.invalid:
		case len(names) == 0:
			matched := a.match != nil && slices.ContainsFunc(groups, a.match.Search)
			found = append(found, a.unusedWarning("group", matched, unclaimedNames(groups, s.applications)))
		default:
			var all []string
			for _, name := range names {
				all = append(all, processes[name]...)
			}
			found = append(found, a.unusedPrograms(all)...)
		}
	}
	return found
}

// isReachable reports whether a lookup can find a. It cannot if other elements override its name and its
// pattern.
func (s *Set) isReachable(a *application) bool {
	return a.name != "" && s.applications[a.name] == a || slices.Contains(s.patterns, a)
}

// unusedPrograms returns the program elements of a that apply to none of the given processes.
func (a *application) unusedPrograms(processes []string) []unusedElement {
	used := map[*program]bool{}
	for _, name := range processes {
		if p, _ := a.findProgram(name); p != nil {
			used[p] = true
		}
	}
	var found []unusedElement
	for _, p := range a.all {
		reachable := p.name != "" && a.programs[p.name] == p || slices.Contains(a.patterns, p)
		if reachable && !used[p] {
			matched := p.match != nil && slices.ContainsFunc(processes, p.match.Search)
			found = append(found, p.unusedWarning("process of the group", matched, unclaimedNames(processes, a.programs)))
		}
	}
	return found
}

// unusedWarning builds the warning for an unused element. If matched is true, the pattern does match, but other
// elements take precedence.
func (k *selector) unusedWarning(what string, matched bool, candidates []string) unusedElement {
	text := fmt.Sprintf("no %s is called %s here", what, k.name)
	switch {
	case matched:
		text = "other elements take precedence for every name that the pattern matches here"
	case k.name == "":
		text = fmt.Sprintf("the pattern matches no %s here", what)
	}
	return unusedElement{
		selector:   k,
		problem:    k.element.warning(text),
		unmatched:  !matched && k.name == "",
		candidates: candidates,
	}
}

// UnknownNames returns a warning for each unknown name in an identifiers or alias element. A name is unknown if
// it is not an alias and known does not report it as a node or a stereotype.
func (s *Set) UnknownNames(known func(name string) bool) []Problem {
	if s == nil {
		return nil
	}
	ok := func(name string) bool {
		return name == "" || name == "*" || name == "#" || name == "@" || known(name) ||
			slices.ContainsFunc(s.aliases, func(a alias) bool { return a.name == name })
	}
	var found []Problem
	check := func(e *element, names []string) {
		var seen []string
		for _, name := range names {
			if !ok(name) && !slices.Contains(seen, name) {
				seen = append(seen, name)
				found = append(found,
					e.warning(fmt.Sprintf("%s is not a known alias, node or stereotype", name)))
			}
		}
	}
	for _, a := range s.aliases {
		check(a.element, a.names)
	}
	for _, m := range s.allModels {
		checkIdentifiers(m.settings, check)
	}
	for _, a := range s.all {
		checkIdentifiers(a.settings, check)
		for _, p := range a.all {
			checkIdentifiers(p.settings, check)
		}
	}
	return found
}

func checkIdentifiers[T any](set []setting[T], check func(e *element, names []string)) {
	if e := lastSetting(set, "identifiers"); e != nil {
		check(e, splitNames(e.text.String()))
	}
}

// warning returns a Problem of warning level at the element's position.
func (e *element) warning(text string) Problem {
	return Problem{File: e.file, Line: e.line, Column: e.column, Element: e.path(), Text: text, Warning: true}
}
