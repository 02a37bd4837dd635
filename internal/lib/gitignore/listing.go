package gitignore

import "path"

// Verdict is Git's decision about one path. The zero value means that Git has not decided.
type Verdict int

// These are the verdicts.
const (
	// Listed marks a file that Git lists, a submodule or a nested repository. Such a path is not ignored, even if it is
	// inside an ignored folder.
	Listed Verdict = iota + 1
	// Unmatched marks any other path that no pattern ignores.
	Unmatched
	// Ignored marks a path that the project's .gitignore files ignore.
	Ignored
	// IgnoredByUser marks a path that only core.excludesFile or .git/info/exclude ignores.
	IgnoredByUser
)

// Listing holds what the command git has said about the entries of a folder, by their relative paths with slashes.
// It may be incomplete, and the zero value is empty.
type Listing struct {
	verdicts map[string]Verdict
	// holdsListed has the folders above the Listed paths.
	holdsListed map[string]bool
}

// Add records the verdict about a path.
func (l *Listing) Add(name string, verdict Verdict) {
	if l.verdicts == nil {
		l.verdicts, l.holdsListed = map[string]Verdict{}, map[string]bool{}
	}
	l.verdicts[name] = verdict
	for dir := path.Dir(name); verdict == Listed && !l.holdsListed[dir]; dir = path.Dir(dir) {
		l.holdsListed[dir] = true
	}
}

// findIgnored is like Tree.FindIgnored. isKnown is false if the listing does not decide about the path.
func (l *Listing) findIgnored(name string) (ignoredAs string, isKnown bool) {
	outermost := ""
	for at := name; at != path.Dir(at) && l.verdicts[at] != Listed; at = path.Dir(at) {
		if verdict := l.verdicts[at]; verdict == Ignored || verdict == IgnoredByUser {
			outermost = at
		}
	}
	switch outermost {
	case "":
		return "", l.verdicts[name] != 0
	case name:
		return name, true
	}
	return outermost + "/", true
}

// IsIgnoredByUser reports whether the user's own Git settings ignore a path, rather than the project's.
func (l *Listing) IsIgnoredByUser(name string) bool {
	for name != path.Dir(name) && l.verdicts[name] == 0 { // Git is not asked about the entries of an ignored folder.
		name = path.Dir(name)
	}
	return l.verdicts[name] == IgnoredByUser
}
