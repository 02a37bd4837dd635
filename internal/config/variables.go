package config

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Variables is a list of names of environment variables.
type Variables []string

// RemoveFrom returns a copy of environ, whose entries have the form NAME=VALUE, without the variables.
func (v Variables) RemoveFrom(environ []string) []string {
	return slices.DeleteFunc(slices.Clone(environ), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(v, name)
	})
}

// removePlaceholders returns a copy of vars without the variables.
func (v Variables) removePlaceholders(vars ini.Vars) ini.Vars {
	vars = maps.Clone(vars)
	for _, name := range v {
		delete(vars, "ENV_"+name)
	}
	return vars
}

// Without returns the variables that other lacks.
func (v Variables) Without(other Variables) Variables {
	return v.filter(func(name string) bool { return !slices.Contains(other, name) })
}

// within returns the variables that other has too.
func (v Variables) within(other Variables) Variables {
	return v.filter(func(name string) bool { return slices.Contains(other, name) })
}

// filter returns the variables that keeps accepts, or nil.
func (v Variables) filter(keeps func(name string) bool) (kept Variables) {
	for _, name := range v {
		if keeps(name) {
			kept = append(kept, name)
		}
	}
	return kept
}

// union returns the names in any of the lists, sorted and without duplicates.
func union(lists ...Variables) Variables {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

var envPlaceholder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`%\(ENV_([^)]+)\)`) })

// variablesIn returns the variables that an unexpanded text refers to.
func variablesIn(text string) (names Variables) {
	for _, match := range envPlaceholder().FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// variablesInSections returns the variables that the options of some sections refer to.
func variablesInSections(doc *ini.Document, sections ...string) (names Variables) {
	for _, section := range sections {
		for _, key := range slices.Concat(doc.Keys("DEFAULT"), doc.Keys(section)) {
			v, _ := doc.Lookup(section, key)
			names = append(names, variablesIn(v.Text)...)
		}
	}
	return union(names)
}
