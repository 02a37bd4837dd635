package control

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
)

// ProcessName has the members by which an element of an RPC result names its process.
type ProcessName struct {
	Group string `xmlrpc:"group"`
	Name  string `xmlrpc:"name"`
}

// Namespec returns the short name of the process.
func (n ProcessName) Namespec() string { return shortName(n.Group, n.Name) }

// shortName returns "group:name", or only the name if it equals the group, as Supervisor prints it.
func shortName(group, name string) string {
	return process.Namespec{Group: group, Process: name}.String()
}

// IsSelection reports whether a word is "all" or "group:*".
func IsSelection(word string) bool { return word == "all" || process.ParseNamespec(word).WholeGroup() }

// Selects reports whether word, which is "all", "group:*" or a process name, selects the named process.
func Selects(word, name string) bool {
	wanted := process.ParseNamespec(word)
	actual := process.ParseNamespec(name)
	return word == "all" || wanted == actual || wanted.WholeGroup() && wanted.Group == actual.Group
}

// IsPattern reports whether a word is a name pattern. Supervisor's own syntax "group:*" does not count as a
// pattern.
func IsPattern(word string) bool {
	group, _, whole := strings.Cut(word, ":*")
	return pattern.Is(word) && !(whole && process.ParseNamespec(word).WholeGroup() && !pattern.Is(group))
}

// SelectNames returns the names that the words select, followed by the words that match nothing. If an
// exclusion such as "!web" matches nothing, only the unmatched words are returned.
func SelectNames(names, words []string) []string {
	var list pattern.List
	var unknown []string
	hasUnknownExclusion := false
	for _, word := range words {
		text, isExclusion := strings.CutPrefix(word, "!")
		// A word that is exactly the name of a process is taken literally, even if it looks like a pattern.
		if name := process.ParseNamespec(text).String(); slices.Contains(names, name) {
			text = pattern.Quote(name)
		}
		forms := pattern.ExpandGroup(text)
		switch {
		case !slices.ContainsFunc(names, func(name string) bool { return forms.Has(name) }):
			unknown = append(unknown, word)
			hasUnknownExclusion = hasUnknownExclusion || isExclusion
		case isExclusion:
			for _, form := range forms {
				list = append(list, "!"+form)
			}
		default:
			list = append(list, forms...)
		}
	}
	var chosen []string
	if hasUnknownExclusion {
		return unknown
	}
	if len(unknown) == 0 || slices.ContainsFunc(list, func(p string) bool { return !strings.HasPrefix(p, "!") }) {
		chosen = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !list.Has(name) })
	}
	return append(chosen, unknown...)
}

// Literal returns the word that selects only the process with this name, even if the process is called "all".
func Literal(name string) string {
	if name == "all" {
		return "all:all"
	}
	return name
}
