package lint

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// Explain appends hints to the errors and warnings of the configuration loader. It drops warnings that are
// harmless or only repeat an error. Each message still starts with Supervisor's wording.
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
		if !s.isIgnorable(p, errors) {
			p.Text = s.explain(p)
			p.Brief = ""
			clearWarnings = append(clearWarnings, p)
		}
	}
	return clearErrors, clearWarnings
}

// isIgnorable reports whether a warning is harmless or only the consequence of an error.
func (s *source) isIgnorable(p config.Problem, errors []config.Problem) bool {
	_, given := s.doc.Lookup(p.Section, p.Key)
	switch {
	// The process name is invalid, which is reported as an error.
	case p.Kind == ini.KindDuplicateProcess && p.Subject == "":
		return true
	case slices.ContainsFunc(errors, func(e config.Problem) bool {
		return e.Pos == p.Pos && e.Key == p.Key && e.Text == p.Text
	}):
		return true
	case p.Key == "synchro_options":
		return !given // The warning is about the default value.
	case p.Kind == ini.KindNoIncludeMatch:
		// Debian's default configuration includes a directory that starts out empty.
		return strings.ContainsAny(filepath.Base(p.Subject), "*?[") && s.isDir(filepath.Dir(p.Subject))
	}
	return false
}

// explain returns the text of a problem, followed by a hint if there is one.
func (s *source) explain(p config.Problem) string {
	text := p.BriefText()
	if hint := s.findHint(p); hint != "" {
		return text + ": " + hint
	}
	return text
}

// findHint derives a suggested fix for a problem from the configuration text. It returns "" if it has none.
func (s *source) findHint(p config.Problem) string {
	v, _ := s.doc.Lookup(p.Section, p.Key)
	sec := s.section(p.Section)
	// In environment and command, quotes and special characters are legitimate.
	plain := p.Key != "environment" && p.Key != "" && p.Key != "command"
	switch name, sign := splitAttachedComment(v.Text); {
	case p.Kind == ini.KindUnknownOption:
		return suggestOption(p.Section, p.Key)
	case p.Kind == ini.KindUnknownExtension:
		return pluginHint(p.Section)
	case p.Kind == ini.KindUnknownSection:
		return s.suggestSection(p.Section)
	case p.Kind == ini.KindUnknownVariable:
		return ""
	case p.Kind == ini.KindUnclosedQuote && sec.unclosedBy(p.Key) != "":
		return "a " + sec.unclosedBy(p.Key) + " after a space begins a comment, even inside quotes, " +
			"so remove the space before it"
	case plain && isQuoted(v.Text):
		return "remove the quotes, because they are read as part of the value"
	case plain && sign != "":
		return "a comment begins only after a space, so write " + name + " " + sign
	case plain && findVariable(v.Text) != "":
		return "$" + findVariable(v.Text) + " is not expanded, write %(ENV_" + findVariable(v.Text) + ")s"
	}
	return ""
}

// pluginHint explains that a Python plugin has no effect, and names its built-in replacement.
func pluginHint(section string) string {
	text := "plugins in Python cannot be loaded"
	for _, p := range config.Plugins {
		if strings.Contains(strings.ToLower(section), p.Name) {
			return text + "; " + p.Instead
		}
	}
	return text
}

// suggestSection returns the most likely correction of an unknown section name, or "".
func (s *source) suggestSection(section string) string {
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
