package ini

import (
	"path"
	"slices"
	"strings"
)

// Draft maps absolute paths to file contents that are not yet written to disk. A nil content marks a file to be
// removed.
type Draft map[string][]byte

// glob is like Glob, but takes the draft into account. A new file matches only if the directory part of the
// pattern has no wildcards.
func (d Draft) glob(pattern string) []string {
	files := Glob(pattern)
	if len(d) == 0 {
		return files
	}
	dir, base := splitPath(pattern)
	for file, data := range d {
		switch name := path.Base(file); {
		case data == nil:
			files = slices.DeleteFunc(files, func(other string) bool { return other == file })
		case file == path.Join(dir, name) && matches(base, name) && !slices.Contains(files, file):
			files = append(files, file)
		}
	}
	slices.Sort(files)
	return files
}

// NewFile returns the path that results from replacing the "*" in pattern with name. It returns "" unless the
// pattern's only wildcard is one "*" in its last element.
func NewFile(pattern, name string) string {
	dir, base := splitPath(pattern)
	if !strings.Contains(base, "*") || hasMagic(strings.Replace(pattern, "*", "", 1)) {
		return ""
	}
	return path.Join(dir, strings.Replace(base, "*", name, 1))
}
