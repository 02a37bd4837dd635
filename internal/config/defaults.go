package config

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// ProgramDefault is the name of the section with options of all [program:x] sections that do not set them.
const ProgramDefault = "program-default"

// Lookup returns an option of a section, and the section that contains it. A program inherits all options of [program-default] but process_name.
func Lookup(doc *ini.Document, section, key string) (v ini.Value, in string, ok bool) {
	if !doc.Mentions(key) {
		return v, section, false
	}
	v, ok = doc.Lookup(section, key)
	if strings.HasPrefix(section, "program:") && key != "process_name" && (!ok || fromDefault(doc, key, v.Pos)) {
		if common, given := commonOption(doc, key); given {
			return common, ProgramDefault, true
		}
	}
	return v, section, ok
}

// Environment returns the environment options of a section. For a program, the one of [program-default] comes first: later variables count.
func Environment(doc *ini.Document, section string) (all []ini.Value) {
	v, in, ok := Lookup(doc, section, "environment")
	if !ok {
		return nil
	}
	if common, given := commonOption(doc, "environment"); given && in != ProgramDefault &&
		strings.HasPrefix(section, "program:") {
		all = append(all, common)
	}
	return append(all, v)
}

// commonOption returns an option of [program-default] itself.
func commonOption(doc *ini.Document, key string) (ini.Value, bool) {
	if !doc.Has(ProgramDefault) {
		return ini.Value{}, false
	}
	v, ok := doc.Lookup(ProgramDefault, key)
	return v, ok && !fromDefault(doc, key, v.Pos)
}

// fromDefault reports whether the option came into a section from [DEFAULT].
func fromDefault(doc *ini.Document, key string, pos ini.Position) bool {
	return pos != ini.Position{} && doc.Default(key).Pos == pos
}

// knowDefaults notes which options [program-default] may have, and returns what is wrong with their values. That is an error when a program has them.
func (l *loader) knowDefaults() []Problem {
	if !l.doc.Has(ProgramDefault) {
		return nil
	}
	alone := *l
	alone.problems = nil
	alone.warnings = nil
	alone.reported = nil
	alone.warned = map[Problem]bool{}
	alone.specs(ProgramDefault, "", nil)
	return slices.DeleteFunc(alone.problems, func(p Problem) bool {
		v, ok := commonOption(l.doc, p.Key)
		return !ok || v.Pos != p.Pos || !IsOption(ProgramDefault, p.Key) || p.Kind == ini.KindUnknownVariable // a program may have these variables
	})
}

// warnOfDefaults reports mistakes in [program-default] that no program inherits.
func (l *loader) warnOfDefaults(mistakes []Problem, broken []Broken) {
	told := slices.Clone(l.problems)
	for _, b := range broken {
		told = append(told, b.Problems...)
	}
	for _, p := range mistakes {
		if !slices.ContainsFunc(told, func(t Problem) bool { return t.Pos == p.Pos }) {
			l.warn(p)
		}
	}
}

// in returns the section in which an option of this one stands.
func (s *section) in(key string, pos ini.Position) string {
	if v, ok := commonOption(s.doc, key); ok && v.Pos == pos {
		return ProgramDefault
	}
	return s.name
}
