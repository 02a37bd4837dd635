package domain

import (
	"errors"
	"fmt"
)

// ParseRedirects parses the option redirect_from, and returns entries that redirect to the first exact name among
// the served entries. They are plain if the entry of that name is.
func ParseRedirects(text string, served []Entry) ([]Entry, error) {
	entries, err := ParseList(text)
	target, hasTarget := FirstExact(served)
	for i, e := range entries {
		switch {
		case IsWildcard(e.Name):
			return nil, fmt.Errorf("%s is a wildcard, which only domain accepts: list each name", e.Name)
		case !hasTarget:
			return nil, errors.New("a redirect cannot lead to a wildcard: add an exact name to domain")
		case e.Path != "":
			return nil, fmt.Errorf("%s has a path: write only the name, because the redirect keeps every path", e.Location())
		}
		entries[i].RedirectTo = target.Name
		entries[i].IsPlain = e.IsPlain || target.IsPlain
	}
	return entries, err
}
