package domain

import (
	"slices"
	"strings"
)

const wildcardPrefix = "*."

// IsWildcard reports whether name is a wildcard, such as *.example.com. The asterisk matches exactly one label.
func IsWildcard(name string) bool { return strings.HasPrefix(name, wildcardPrefix) }

// WildcardOf returns the wildcard that matches a host name, or "" if no wildcard can.
func WildcardOf(host string) string {
	label, parent, hasParent := strings.Cut(host, ".")
	if !hasParent || isInvalidLabel(label) {
		return ""
	}
	return wildcardPrefix + parent
}

// Match returns the key of byName that matches a request's host name. An exact name wins over a wildcard, even if its
// map value is zero. If no key matches, Match returns host. If host is itself a wildcard, Match returns "".
func Match[V any](byName map[string]V, host string) string {
	if IsWildcard(host) {
		return ""
	}
	if _, isExact := byName[host]; isExact {
		return host
	}
	wildcard := WildcardOf(host)
	if _, isListed := byName[wildcard]; isListed {
		return wildcard
	}
	return host
}

// Route returns the entry that gets the requests for the name and the path of url.
func Route(entries []Entry, url Entry) (best Entry, exists bool) {
	name := url.Name
	if !slices.ContainsFunc(entries, func(e Entry) bool { return e.Name == name }) {
		name = WildcardOf(name)
	}
	for _, e := range entries {
		if e.Name == name && strings.HasPrefix(url.Path+"/", e.Path+"/") && len(e.Path) >= len(best.Path) {
			best, exists = e, true
		}
	}
	return best, exists
}

// FirstExact returns the first entry that is neither a wildcard nor a redirect.
func FirstExact(entries []Entry) (_ Entry, exists bool) {
	for _, e := range entries {
		if !IsWildcard(e.Name) && e.RedirectTo == "" {
			return e, true
		}
	}
	return Entry{}, false
}
