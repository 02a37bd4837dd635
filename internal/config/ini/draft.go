package ini

import (
	"path"
	"slices"
	"strings"
)

// Draft has the content of files that are not on the disk yet, by their absolute paths. nil stands for a file that is to be removed.
type Draft map[string][]byte

// glob finds a new file only by a pattern without wildcards in its directory.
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

// NewFile returns the path that a pattern matches with the name in place of its star. It is "" unless the pattern has exactly one wildcard, a star in
// its last element.
func NewFile(pattern, name string) string {
	dir, base := splitPath(pattern)
	if !strings.Contains(base, "*") || hasMagic(strings.Replace(pattern, "*", "", 1)) {
		return ""
	}
	return path.Join(dir, strings.Replace(base, "*", name, 1))
}
