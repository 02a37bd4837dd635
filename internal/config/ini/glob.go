package ini

import (
	"os"
	"path"
	"slices"
	"strings"
)

// Glob returns the sorted paths that match a pattern, by the rules of Python's glob. '*', '?', '[a-z]' and
// '[!a-z]' match within one path element. A name that begins with a dot matches only if the pattern element
// also does.
func Glob(pattern string) []string {
	files := glob(pattern)
	slices.Sort(files)
	return files
}

func glob(pattern string) []string {
	if !hasMagic(pattern) {
		if _, err := os.Lstat(pattern); err != nil {
			return nil
		}
		return []string{pattern}
	}
	dir, base := splitPath(pattern)
	dirs := []string{dir}
	if hasMagic(dir) {
		dirs = glob(dir)
	}
	var found []string
	for _, dir := range dirs {
		for _, name := range namesIn(dir, base) {
			found = append(found, path.Join(dir, name))
		}
	}
	return found
}

// namesIn returns the names in the directory that match the last element of a pattern.
func namesIn(dir, base string) []string {
	if !hasMagic(base) {
		if _, err := os.Lstat(dir + "/" + base); err != nil {
			return nil
		}
		return []string{base}
	}
	if dir == "" {
		dir = "."
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil // As in Python, an unreadable directory matches nothing.
	}
	var names []string
	for _, e := range entries {
		if matches(base, e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names
}

// matches reports whether a file name matches base, the last element of a pattern.
func matches(base, name string) bool {
	hidden := strings.HasPrefix(name, ".") && !strings.HasPrefix(base, ".")
	return !hidden && match([]rune(base), []rune(name))
}

func splitPath(p string) (dir, base string) {
	dir, base = path.Split(p)
	if trimmed := strings.TrimRight(dir, "/"); trimmed != "" {
		dir = trimmed
	}
	return dir, base
}

func hasMagic(pattern string) bool { return strings.ContainsAny(pattern, "*?[") }

// match implements Python's fnmatch. It backtracks only to the last star, so its time is bounded by the product
// of the two lengths.
func match(pattern, name []rune) bool {
	p, n := 0, 0
	star, resume := -1, 0
	for n < len(name) {
		if p < len(pattern) && pattern[p] == '*' {
			star = p
			resume = n
			p++
			continue
		}
		if p < len(pattern) {
			if ok, width := matchOne(pattern[p:], name[n]); ok {
				p += width
				n += 1
				continue
			}
		}
		if star < 0 {
			return false
		}
		resume++
		p = star + 1
		n = resume
	}
	for p < len(pattern) && pattern[p] == '*' {
		p++
	}
	return p == len(pattern)
}

// matchOne reports whether c matches the first element of the pattern, and returns the length of that element.
func matchOne(pattern []rune, c rune) (ok bool, width int) {
	switch pattern[0] {
	case '?':
		return true, 1
	case '[':
		end := classEnd(pattern)
		if end < 0 {
			return c == '[', 1 // An unclosed bracket is an ordinary character.
		}
		set := pattern[1:end]
		negated := set[0] == '!'
		if negated {
			set = set[1:]
		}
		return inClass(set, c) != negated, end + 1
	default:
		return pattern[0] == c, 1
	}
}

// classEnd returns the index of the ']' that closes a character class, or -1. A ']' at the start of the class
// is a literal.
func classEnd(pattern []rune) int {
	first := 1
	if first < len(pattern) && pattern[first] == '!' {
		first++
	}
	for i := first + 1; i < len(pattern); i++ {
		if pattern[i] == ']' {
			return i
		}
	}
	return -1
}

func inClass(set []rune, c rune) bool {
	for i := 0; i < len(set); i++ {
		if i+2 < len(set) && set[i+1] == '-' {
			if set[i] <= c && c <= set[i+2] {
				return true
			}
			i += 2
		} else if set[i] == c {
			return true
		}
	}
	return false
}
