package config

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// namesOfAdmin is the rule for domain. A name belongs to the whole app, so an entry may move to another program.
func namesOfAdmin() operatorRule {
	return operatorRule{
		text: "remove entries, change paths, add names that its wildcards match",
		permission: "only remove entries, change paths and add names that the app's wildcards match, " +
			"but not add another name, a wildcard or http://",
		allows: allowsDomains,
	}
}

func allowsDomains(c optionChange) bool {
	items := splitItems(c.new)
	if len(items) > domain.MaxEntries {
		return false
	}
	for _, item := range items {
		if !allowsDomainEntry(c, item) {
			return false
		}
	}
	return true
}

func allowsDomainEntry(c optionChange, item string) bool {
	if strings.Contains(item, "%") { // The entry must expand as it does in the admin's version.
		return slices.Contains(splitItems(c.old), item) &&
			c.admin.placeholderInputs().findChange(c.proposed.placeholderInputs(), item) == ""
	}
	e, err := domain.Parse(strings.TrimSpace(item))
	if err != nil {
		return true // The load refuses the entry, and says what is wrong with it.
	}
	granted := c.admin.literalDomains[e.Name]
	if granted == nil { // A wildcard grants all of its names.
		granted = c.admin.literalDomains[domain.WildcardOf(e.Name)]
	}
	return len(granted) > 0 && (!e.IsPlain || allowsPlainHTTP(granted, e.Path))
}

// allowsPlainHTTP reports whether an admin's entries of one name let a path be served without HTTPS. The entry that
// serves the path decides. If there is none, any entry with http:// may move there.
func allowsPlainHTTP(granted []domain.Entry, path string) bool {
	isPlain := slices.ContainsFunc(granted, func(e domain.Entry) bool { return e.IsPlain })
	longest := -1
	for _, e := range granted {
		if strings.HasPrefix(path+"/", e.Path+"/") && len(e.Path) > longest {
			isPlain, longest = e.IsPlain, len(e.Path)
		}
	}
	return isPlain
}

// findLiteralDomains returns the valid entries without placeholders of all programs, by name.
func (l *loader) findLiteralDomains() map[string][]domain.Entry {
	entries := map[string][]domain.Entry{}
	for _, line := range findDomainLines(l.doc) {
		for _, item := range splitItems(line.Text + "," + line.redirects.Text) {
			if e, err := domain.Parse(item); err == nil {
				entries[e.Name] = append(entries[e.Name], e)
			}
		}
	}
	return entries
}
