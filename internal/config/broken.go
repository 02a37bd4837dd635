package config

import "slices"

// Broken describes a process group that cannot be used because its own sections contain errors.
type Broken struct {
	Name string
	// App names the app that has the errors, if any. Programs then lists the groups of its event listeners.
	App string
	// Programs lists the members of a [group:x] section. They do not form groups of their own, although the
	// group is broken.
	Programs []string
	// Problems holds at least one error, in the order in which Supervisor would find them.
	Problems []Problem
}

// NodeError is like BrokenError, but ignores apps, which only a deploy can repair.
func (c *Config) NodeError() error {
	return c.brokenGroupsError(func(b Broken) bool { return b.App == "" })
}

// BrokenError returns an *Error with the problems of all broken groups, or nil if no group is broken.
func (c *Config) BrokenError() error { return c.brokenGroupsError(func(Broken) bool { return true }) }

// GroupError returns the errors that make the named group unusable, or nil. The name may also be that of a
// program inside a broken [group:x].
func (c *Config) GroupError(group string) error {
	return c.brokenGroupsError(func(b Broken) bool { return b.Name == group || slices.Contains(b.Programs, group) })
}

// brokenGroupsError returns the problems of the selected broken groups as an *Error, or nil. It removes
// duplicates, which arise when two groups contain the same program.
func (c *Config) brokenGroupsError(isSelected func(Broken) bool) error {
	var all []Problem
	seen := map[Problem]bool{}
	for _, b := range c.Broken {
		if !isSelected(b) {
			continue
		}
		for _, p := range b.Problems {
			if !seen[p.dedupKey()] {
				seen[p.dedupKey()] = true
				all = append(all, p)
			}
		}
	}
	if all == nil {
		return nil
	}
	return &Error{Problems: all, Warnings: c.Warnings}
}

// problemsByGroup maps the name of each broken group to its errors.
func (c *Config) problemsByGroup() groupProblems {
	problems := groupProblems{}
	for _, b := range c.Broken {
		problems[b.Name] = b.Problems
	}
	return problems
}

// hasProblemIn reports whether any problem of the group lies in the given section.
func (b Broken) hasProblemIn(section string) bool {
	return slices.ContainsFunc(b.Problems, func(p Problem) bool { return p.Section == section })
}

// RejectGroups applies errors that were found after the groups were read. invalid maps group names to their errors.
// After a partial load, RejectGroups returns a copy of c in which those groups are broken. After any other load it
// returns an *Error, unless all are groups of apps. If invalid is empty, it returns c.
func (c *Config) RejectGroups(invalid map[string][]Problem) (*Config, error) {
	if len(invalid) == 0 {
		return c, nil
	}
	for _, g := range c.Groups {
		if g.App != "" && invalid[g.Name] != nil {
			c = c.RejectApp(g.App, invalid[g.Name])
		}
	}
	rest := *c
	rest.Groups = nil
	rest.Broken = slices.Clone(c.Broken)
	var problems []Problem
	for _, g := range c.Groups {
		if invalid[g.Name] == nil {
			rest.Groups = append(rest.Groups, g)
			continue
		}
		var programs []string
		for _, spec := range g.SpecsToCheck() {
			programs = append(programs, spec.Program)
		}
		slices.Sort(programs)
		broken := Broken{Name: g.Name, Programs: slices.Compact(programs), Problems: invalid[g.Name]}
		rest.Broken = append(rest.Broken, broken)
		problems = append(problems, broken.Problems...)
	}
	if problems != nil && !c.source.loader.isPartial {
		return nil, &Error{Problems: problems, Warnings: c.Warnings, Document: c.Document()}
	}
	return &rest, nil
}

// RejectApp returns a copy of c in which an app is broken, and has no groups, templates or notifications.
func (c *Config) RejectApp(name string, problems []Problem) *Config {
	listeners := slices.DeleteFunc(c.AppGroups(name), func(group string) bool { return group == name })
	rest := *c
	rest.Broken = append(slices.Clip(c.Broken), Broken{Name: name, App: name, Programs: listeners, Problems: problems})
	rest.Groups = slices.DeleteFunc(slices.Clone(c.Groups), func(g Group) bool { return g.App == name })
	rest.Templates = slices.DeleteFunc(slices.Clone(c.Templates), func(t Template) bool { return t.App.Name == name })
	rest.Notify = slices.DeleteFunc(slices.Clone(c.Notify), func(n Notify) bool { return n.App.Name == name })
	return &rest
}
