package lint

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// Explain takes what the configuration itself says of its errors and warnings, leaves out warnings that are there because of an error, and
// says the cure of the rest. Supervisor's words stay at the beginning.
func Explain(
	doc *ini.Document, here string, m Machine, errors, warnings []config.Problem,
) (clearErrors, clearWarnings []config.Problem) {
	s := newSource(doc, here, m)
	for _, p := range errors {
		p.Text = s.explain(p)
		p.Brief = ""
		clearErrors = append(clearErrors, p)
	}
	for _, p := range warnings {
		if !s.usual(p, errors) {
			p.Text = s.explain(p)
			p.Brief = ""
			clearWarnings = append(clearWarnings, p)
		}
	}
	return clearErrors, clearWarnings
}

// usual reports whether a warning does not concern the author of the file.
func (s *source) usual(p config.Problem, errors []config.Problem) bool {
	_, given := s.doc.Lookup(p.Section, p.Key)
	switch {
	case p.Kind == ini.KindDuplicateProcess && p.Subject == "": // their name is wrong
		return true
	case slices.ContainsFunc(errors, func(e config.Problem) bool {
		return e.Pos == p.Pos && e.Key == p.Key && e.Text == p.Text
	}):
		return true
	case p.Key == "synchro_options":
		return !given // the default
	case p.Kind == ini.KindNoIncludeMatch:
		// Debian includes a directory that is empty at first
		return strings.ContainsAny(filepath.Base(p.Subject), "*?[") && s.isDir(filepath.Dir(p.Subject))
	}
	return false
}

// explain returns the text of a problem with the cure.
func (s *source) explain(p config.Problem) string {
	text := p.BriefText()
	if cure := s.cure(p); cure != "" {
		return text + ": " + cure
	}
	return text
}

// cure returns what to do about a problem if the file gives a hint that the problem lacks.
func (s *source) cure(p config.Problem) string {
	v, _ := s.doc.Lookup(p.Section, p.Key)
	sec := s.section(p.Section)
	plain := p.Key != "environment" && p.Key != "" && p.Key != "command" // their quotes and signs mean something
	switch name, sign := comment(v.Text); {
	case p.Kind == ini.KindUnknownOption:
		return meant(p.Section, p.Key)
	case p.Kind == ini.KindUnknownExtension:
		return instead(p.Section)
	case p.Kind == ini.KindUnknownSection:
		return s.meantSection(p.Section)
	case p.Kind == ini.KindUnknownVariable:
		return ""
	case p.Kind == ini.KindUnclosedQuote && sec.unclosedBy(p.Key) != "":
		return "a " + sec.unclosedBy(p.Key) +
			" after a blank begins a comment, between quotes too, so leave out the blank before it"
	case plain && isQuoted(v.Text):
		return "leave out the quotes, they are taken for a part of the value"
	case plain && sign != "":
		return "a comment begins after a blank, so write " + name + " " + sign
	case plain && variable(v.Text) != "":
		return "$" + variable(v.Text) + " is not expanded, write %(ENV_" + variable(v.Text) + ")s"
	}
	return ""
}

// instead says why a plugin has no effect, and what replaces it.
func instead(section string) string {
	text := "plugins in Python cannot be loaded"
	for _, p := range config.Plugins {
		if strings.Contains(strings.ToLower(section), p.Name) {
			return text + "; " + p.Instead
		}
	}
	return text
}

// meantSection returns the most likely correction of an unknown section.
func (s *source) meantSection(section string) string {
	kind, name, hasName := strings.Cut(section, ":")
	var kinds []string
	for known := range config.KnownOptions() {
		kinds = append(kinds, known)
	}
	slices.Sort(kinds)
	near := nearest(strings.ToLower(strings.TrimSpace(kind)), kinds)
	switch {
	case near == "":
		return ""
	case hasName:
		return "write [" + near + ":" + strings.TrimSpace(name) + "]"
	case named[near]:
		return "write [" + near + ":name]"
	}
	return "write [" + near + "]"
}
