package config

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// ProgramDefault names the section that supplies default options to all [program:x] sections.
const ProgramDefault = "program-default"

// Lookup returns the value of an option and the name of the section that defines it. A [program:x] section
// inherits every option except process_name from [program-default].
func Lookup(doc *ini.Document, section, key string) (v ini.Value, in string, ok bool) {
	if !doc.Mentions(key) {
		return v, section, false
	}
	v, ok = doc.Lookup(section, key)
	if strings.HasPrefix(section, "program:") && key != "process_name" &&
		(!ok || isFromDefaultSection(doc, key, v.Pos)) {
		if common, given := lookupProgramDefault(doc, key); given {
			return common, ProgramDefault, true
		}
	}
	return v, section, ok
}

// Environment returns the "environment" options that apply to a section. For a program, the value from
// [program-default] comes first, so that the program's own variables override it.
func Environment(doc *ini.Document, section string) (all []ini.Value) {
	v, in, ok := Lookup(doc, section, "environment")
	if !ok {
		return nil
	}
	if common, given := lookupProgramDefault(doc, "environment"); given && in != ProgramDefault &&
		strings.HasPrefix(section, "program:") {
		all = append(all, common)
	}
	return append(all, v)
}

// lookupProgramDefault returns an option that is set in [program-default] itself, not inherited from [DEFAULT].
func lookupProgramDefault(doc *ini.Document, key string) (ini.Value, bool) {
	if !doc.Has(ProgramDefault) {
		return ini.Value{}, false
	}
	v, ok := doc.Lookup(ProgramDefault, key)
	return v, ok && !isFromDefaultSection(doc, key, v.Pos)
}

// isFromDefaultSection reports whether the option at pos was inherited from [DEFAULT].
func isFromDefaultSection(doc *ini.Document, key string, pos ini.Position) bool {
	return pos != ini.Position{} && doc.Default(key).Pos == pos
}

// checkProgramDefaults returns the problems with the values in [program-default], without reporting them. Such
// a problem is an error only if a program inherits the value.
func (l *loader) checkProgramDefaults() []Problem {
	if !l.doc.Has(ProgramDefault) {
		return nil
	}
	scratch := *l
	scratch.problems = nil
	scratch.warnings = nil
	scratch.reported = nil
	scratch.warned = map[Problem]bool{}
	scratch.readSpecs(ProgramDefault, "", nil)
	return slices.DeleteFunc(scratch.problems, func(p Problem) bool {
		v, ok := lookupProgramDefault(l.doc, p.Key)
		// Unknown variables are ignored here, because a program may define them.
		return !ok || v.Pos != p.Pos || !IsOption(ProgramDefault, p.Key) || p.Kind == ini.KindUnknownVariable
	})
}

// warnAboutDefaults warns about invalid values in [program-default] that no program inherits.
func (l *loader) warnAboutDefaults(problems []Problem, broken []Broken) {
	reported := slices.Clone(l.problems)
	for _, b := range broken {
		reported = append(reported, b.Problems...)
	}
	for _, p := range problems {
		if !slices.ContainsFunc(reported, func(t Problem) bool { return t.Pos == p.Pos }) {
			l.warn(p)
		}
	}
}

// definingSection returns the name of the section that defines the option at pos: s itself or
// [program-default].
func (s *section) definingSection(key string, pos ini.Position) string {
	if v, ok := lookupProgramDefault(s.doc, key); ok && v.Pos == pos {
		return ProgramDefault
	}
	return s.name
}
