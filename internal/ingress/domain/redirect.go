package domain

import "fmt"

// ParseRedirects parses the option redirect_from, and returns entries that redirect to the name of target. They are
// plain if target is.
func ParseRedirects(text string, target Entry) ([]Entry, error) {
	entries, err := ParseList(text)
	for i, e := range entries {
		if e.Path != "" {
			return nil, fmt.Errorf("%s has a path: write only the name, because the redirect keeps every path", e.Location())
		}
		entries[i].RedirectTo = target.Name
		entries[i].IsPlain = e.IsPlain || target.IsPlain
	}
	return entries, err
}
