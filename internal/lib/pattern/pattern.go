package pattern

import (
	"path"
	"slices"
	"strings"
)

// List is a list of include and exclude patterns. An empty list matches all names.
type List []string

// Is reports whether a text is a pattern rather than a name.
func Is(text string) bool { return strings.HasPrefix(text, "!") || strings.ContainsAny(text, "*?[") }

// Quote escapes the wildcards in name, and returns a pattern that matches only that name.
func Quote(name string) string { return quoter.Replace(name) }

// Exact returns a pattern that matches only name, and that [Is] recognizes as a pattern, so that callers do not
// treat a missing match as an error. A name that does not start with an ASCII letter or digit is only quoted.
func Exact(name string) string {
	quoted := Quote(name)
	if first := strings.IndexFunc(name, func(r rune) bool {
		return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
	}); first != 0 || Is(quoted) {
		return quoted
	}
	return "[" + name[:1] + "]" + quoted[1:]
}

// ExpandGroup returns the patterns that give "group:*" its meaning in Supervisor. It adds the bare group name,
// because a process with the same name as its group is displayed without the group prefix.
func ExpandGroup(pattern string) List {
	group, whole := strings.CutSuffix(pattern, ":*")
	if !whole || strings.ContainsAny(group, `*?[:\`) {
		return List{pattern}
	}
	return List{pattern, group}
}

var quoter = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// Match reports whether pattern matches the whole name. A malformed pattern only matches itself.
func Match(pattern, name string) bool {
	if pattern == name {
		return true
	}
	// Replace slashes, because path.Match would not let wildcards match them.
	fits, err := path.Match(strings.ReplaceAll(pattern, "/", "\x00"), strings.ReplaceAll(name, "/", "\x00"))
	return err == nil && fits
}

// Has reports whether the list selects an item that is known by any of the given names. Exclusions take
// precedence.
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

// HasAll reports whether the list matches every possible process name in the group. If that cannot be
// determined, it returns false.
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

// HasSome reports whether the list could match a process in the group. If that cannot be determined, it returns
// true.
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
