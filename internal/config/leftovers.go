package config

import (
	"fmt"
	"slices"
	"strings"
)

// Leftovers is the policy for orphaned processes that survived when an earlier daemon was killed.
type Leftovers int

// These are the values of the leftovers option.
const (
	// StopLeftovers stops the orphaned processes before their programs start again.
	StopLeftovers Leftovers = iota
	// KeepLeftovers adopts the orphaned processes whose configuration has not changed.
	KeepLeftovers
	// IgnoreLeftovers leaves the orphaned processes alone, as Supervisor does.
	IgnoreLeftovers
)

var leftoversNames = []string{"stop", "keep", "ignore"}

// String returns the policy as it is written in the configuration file.
func (l Leftovers) String() string { return leftoversNames[l] }

// ParseLeftovers parses the value of the leftovers option, ignoring case.
func ParseLeftovers(s string) (Leftovers, error) {
	i := slices.Index(leftoversNames, strings.ToLower(s))
	if i < 0 {
		return StopLeftovers, fmt.Errorf("leftovers=%q is not one of %s", s, strings.Join(leftoversNames, ", "))
	}
	return Leftovers(i), nil
}
