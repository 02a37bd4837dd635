package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

func nameOf[E ~int](names []string, e E) string {
	if e < 0 || int(e) >= len(names) {
		return fmt.Sprintf("%T(%d)", e, int(e))
	}
	return names[e]
}

// parseEnum returns the index of s in names, ignoring case. The error message matches that of Supvisors.
func parseEnum[E ~int](option string, names []string, s string) (E, error) {
	i := slices.Index(names, strings.ToUpper(s))
	if i < 0 {
		return 0, fmt.Errorf(`invalid value for %s: "%s". expected in %s`, option, s, ini.ReprList(names))
	}
	return E(i), nil
}

// enumParser returns a case-insensitive parser for an enumeration of package rules whose values run from 0 to
// last.
func enumParser[E interface {
	~int
	fmt.Stringer
}](option string, last E) func(string) (E, error) {
	var names []string
	for e := E(0); e <= last; e++ {
		names = append(names, e.String())
	}
	return func(s string) (E, error) { return parseEnum[E](option, names, s) }
}
