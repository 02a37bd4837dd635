package config

import "slices"

// Broken describes a process group that cannot be used because its own sections contain errors.
type Broken struct {
	Name string
	// Programs lists the members of a [group:x] section. They do not form groups of their own, although the
	// group is broken.
	Programs []string
	// Problems holds at least one error, in the order in which Supervisor would find them.
	Problems []Problem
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

// hasProblemIn reports whether any problem of the group lies in the given section.
func (b Broken) hasProblemIn(section string) bool {
	return slices.ContainsFunc(b.Problems, func(p Problem) bool { return p.Section == section })
}
