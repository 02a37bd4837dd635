// Package pattern chooses names as a shell does: with *, ? and […], and with ! before what is to be left out.
package pattern

import (
	"path"
	"slices"
	"strings"
)

// List are the patterns of a user. None of them is all names.
type List []string

// Is reports whether a text is a pattern rather than a name.
func Is(text string) bool { return strings.HasPrefix(text, "!") || strings.ContainsAny(text, "*?[") }

// Quote returns the pattern that fits a name alone.
func Quote(name string) string { return quoter.Replace(name) }

// Exact returns a pattern that matches only this name, and that [Is] reports as a pattern: so it is no error if it matches nothing. A name with an unusual
// beginning stays as it is.
func Exact(name string) string {
	quoted := Quote(name)
	if first := strings.IndexFunc(name, func(r rune) bool {
		return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
	}); first != 0 || Is(quoted) {
		return quoted
	}
	return "[" + name[:1] + "]" + quoted[1:]
}

// Whole returns the patterns that stand for what one does in Supervisor: group:* is also the process that has the name of its group, and is shown by that alone.
func Whole(pattern string) List {
	group, whole := strings.CutSuffix(pattern, ":*")
	if !whole || strings.ContainsAny(group, `*?[:\`) {
		return List{pattern}
	}
	return List{pattern, group}
}

var quoter = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// Match reports whether one pattern fits a whole name. A pattern that cannot be read is a name.
func Match(pattern, name string) bool {
	if pattern == name {
		return true
	}
	// what a shell would take for a folder is part of a name here
	fits, err := path.Match(strings.ReplaceAll(pattern, "/", "\x00"), strings.ReplaceAll(name, "/", "\x00"))
	return err == nil && fits
}

// Has reports whether the list chooses something that has these names.
func (l List) Has(names ...string) bool {
	chosen := !slices.ContainsFunc(l, func(p string) bool { return !strings.HasPrefix(p, "!") })
	for _, p := range l {
		p, out := strings.CutPrefix(p, "!")
		fits := slices.ContainsFunc(names, func(name string) bool { return Match(p, name) })
		if out && fits {
			return false
		}
		chosen = chosen || fits
	}
	return chosen
}

// HasAll reports whether the list chooses all processes that a group has or may get: group:name, whatever the name. In doubt it does not.
func (l List) HasAll(group string) bool {
	prefix := group + ":"
	all := !slices.ContainsFunc(l, func(p string) bool { return !strings.HasPrefix(p, "!") })
	for _, p := range l {
		if out, ok := strings.CutPrefix(p, "!"); ok {
			fixed := out
			if i := strings.IndexAny(out, `*?[\`); i >= 0 {
				fixed = out[:i]
			}
			if out == group || strings.HasPrefix(fixed, prefix) || fixed != out && strings.HasPrefix(prefix, fixed) {
				return false
			}
			continue
		}
		begin, open := strings.CutSuffix(p, "*")
		if !open || strings.HasSuffix(begin, `\`) {
			continue
		}
		for i := range len(prefix) + 1 {
			all = all || Match(begin, prefix[:i])
		}
	}
	return all
}

// HasSome reports whether the list may choose something of a group. In doubt it does.
func (l List) HasSome(group string) bool {
	some := true
	for _, p := range l {
		if strings.HasPrefix(p, "!") {
			continue
		}
		head, _, _ := strings.Cut(p, ":")
		if Match(head, group) || Match(head, group+":") {
			return true
		}
		some = false
	}
	return some
}
