package config

import (
	"fmt"
	"slices"
	"strings"
)

// Leftovers is what a daemon does with the children of one before it that was killed.
type Leftovers int

// The values of leftovers.
const (
	StopLeftovers   Leftovers = iota // they are stopped, and started again after that
	KeepLeftovers                    // they go on, if their configuration is as it was
	IgnoreLeftovers                  // Supervisor's way
)

var leftoversNames = []string{"stop", "keep", "ignore"}

// String returns the value of leftovers.
func (l Leftovers) String() string { return leftoversNames[l] }

// ParseLeftovers reads a value of leftovers, in any case.
func ParseLeftovers(s string) (Leftovers, error) {
	i := slices.Index(leftoversNames, strings.ToLower(s))
	if i < 0 {
		return StopLeftovers, fmt.Errorf("leftovers=%q is not one of %s", s, strings.Join(leftoversNames, ", "))
	}
	return Leftovers(i), nil
}
