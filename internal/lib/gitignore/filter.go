package gitignore

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
)

// Filter combines the option exclude with Git's ignore files. The option takes precedence, so that its negated
// patterns restore files that Git ignores.
type Filter struct {
	folder  string
	exclude Patterns
	git     *Tree
	// hasMatched records, for each negated pattern, whether it has kept a path.
	hasMatched []bool
	// isRestored holds the folders in which Git's rules do not apply.
	isRestored map[string]bool
}

// NewFilter returns a filter for the files of a folder. If git is nil, only exclude applies.
func NewFilter(folder string, exclude Patterns, git *Tree) *Filter {
	return &Filter{
		folder:     folder,
		exclude:    exclude,
		git:        git,
		hasMatched: make([]bool, len(exclude)),
		isRestored: map[string]bool{},
	}
}

// IsExcluded reports whether a relative path with slashes is left out. The caller must ask for a folder before its
// entries, and must not enter an excluded folder.
func (f *Filter) IsExcluded(name string, isDir bool) bool {
	last := f.exclude.lastMatch(name, isDir)
	if last >= 0 && !f.exclude[last].isNegated {
		return true
	}
	ignoredAs := ""
	isRestored := f.isRestored[path.Dir(name)]
	if f.git != nil && !isRestored {
		ignoredAs = f.git.FindIgnored(name, isDir)
	}
	isInIgnoredFolder := ignoredAs != "" && ignoredAs != name
	for i, p := range f.exclude[:last+1] {
		// A bare name does not reach into ignored folders, or !dist/ would restore parts of node_modules.
		if !p.isNegated || p.isBareName && isInIgnoredFolder || !p.matches(name, isDir) {
			continue
		}
		f.hasMatched[i] = true
		// In "/*,!src", the negation only cancels the first pattern, and must not restore src/.env.
		isRestored = isRestored || ignoredAs != "" || !f.exclude[:i].Match(name, isDir)
	}
	if isDir && isRestored {
		f.isRestored[name] = true
	}
	if isRestored || ignoredAs == "" {
		return false
	}
	return !isDir || !f.git.Listing.holdsListed[name] && !f.hasRestoredEntry(name)
}

// hasRestoredEntry reports whether a negated pattern restores anything inside an ignored folder.
func (f *Filter) hasRestoredEntry(dir string) bool {
	if !slices.ContainsFunc(f.exclude, func(p pattern) bool { return p.isNegated && p.reachesInto(dir) }) {
		return false
	}
	entries, err := os.ReadDir(filepath.Join(f.folder, dir))
	if err != nil {
		return true // The caller reports the error when it enters the folder.
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !f.IsExcluded(dir+"/"+e.Name(), e.IsDir()) })
}

// UnusedNegations returns the negated patterns of exclude that have kept no path so far.
func (f *Filter) UnusedNegations() (lines []string) {
	for i, p := range f.exclude {
		if p.isNegated && !f.hasMatched[i] {
			lines = append(lines, p.line)
		}
	}
	return lines
}
