package gitignore

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Patterns is a list of patterns, of which the last that matches decides.
type Patterns []pattern

type pattern struct {
	line string
	path *regexp.Regexp
	// suffix is the end of every matching path. It rules out most paths much faster than the regular expression.
	suffix      string
	isNegated   bool
	needsFolder bool
	ignoresCase bool
	// isBareName is true if the pattern has no folder, and so applies to the last component of any path.
	isBareName bool
	// parents matches the folders above the matching paths, with a final slash. It is nil for a bare name.
	parents *regexp.Regexp
}

// Parse compiles patterns. Each is one line of a .gitignore file, and no comment.
func Parse(lines []string) (Patterns, error) {
	var patterns Patterns
	for _, line := range lines {
		p, err := compile(line)
		if err != nil {
			return nil, err
		}
		patterns = append(patterns, p)
	}
	return patterns, nil
}

func compile(line string) (p pattern, err error) {
	glob, isNegated := strings.CutPrefix(line, "!")
	glob, needsFolder := strings.CutSuffix(glob, "/")
	p = pattern{line: line, isNegated: isNegated, needsFolder: needsFolder, isBareName: !strings.Contains(glob, "/")}
	glob = strings.TrimPrefix(glob, "/")
	p.suffix = glob[strings.LastIndexAny(glob, `*?]\/`)+1:]
	p.path, err = regexp.Compile("(?s)^" + translatePath(glob) + "$")
	if err == nil && !p.isBareName {
		p.parents, err = regexp.Compile("(?s)^" + translateParents(glob) + "$")
	}
	if err != nil {
		return p, fmt.Errorf(`%q is not a valid pattern: check its ranges, and write \[ for a bracket`, line)
	}
	return p, nil
}

// IgnoringCase returns a copy of the patterns for which Match ignores letter case.
func (ps Patterns) IgnoringCase() Patterns {
	ps = slices.Clone(ps)
	for i, p := range ps {
		// Only an expression at the size limit of package regexp can fail. Its pattern stays exact.
		if path, err := regexp.Compile("(?i)" + p.path.String()); err == nil {
			ps[i].path = path
			ps[i].ignoresCase = true
		}
	}
	return ps
}

func (p pattern) matchesSuffix(path string) bool {
	end := path[max(0, len(path)-len(p.suffix)):]
	return end == p.suffix || p.ignoresCase && strings.EqualFold(end, p.suffix)
}

func (p pattern) matches(path string, isDir bool) bool {
	if p.needsFolder && !isDir || !p.matchesSuffix(path) {
		return false
	}
	if p.isBareName {
		path = path[strings.LastIndexByte(path, '/')+1:]
	}
	return p.path.MatchString(path)
}

// reachesInto reports whether the pattern names paths inside a folder.
func (p pattern) reachesInto(dir string) bool { return !p.isBareName && p.parents.MatchString(dir+"/") }

// Match reports whether the patterns exclude a relative path with slashes. It does not look at the parents of the
// path: like Git, the caller does not enter an excluded folder.
func (ps Patterns) Match(path string, isDir bool) bool {
	i := ps.lastMatch(path, isDir)
	return i >= 0 && !ps[i].isNegated
}

// lastMatch returns the index of the pattern that decides about a path, or -1.
func (ps Patterns) lastMatch(path string, isDir bool) int {
	for i, p := range slices.Backward(ps) {
		if p.matches(path, isDir) {
			return i
		}
	}
	return -1
}

// translateParents returns a regular expression for any number of a pattern's leading components.
func translateParents(glob string) string {
	var b strings.Builder
	components := strings.SplitAfter(glob, "/")
	for _, component := range components {
		b.WriteString("(" + translatePath(component))
	}
	return b.String() + strings.Repeat(")?", len(components))
}

// translatePath converts a pattern to a regular expression.
func translatePath(glob string) string {
	var b strings.Builder
	for component := range strings.SplitAfterSeq(glob, "/") {
		switch component {
		case "**/":
			b.WriteString("(.*/)?")
		case "**":
			b.WriteString(".+")
		default:
			for component != "" {
				expression, length := translateToken(component)
				b.WriteString(expression)
				component = component[length:]
			}
		}
	}
	return b.String()
}

// translateToken converts the wildcard, character class or byte at the beginning of glob, and returns its length.
func translateToken(glob string) (expression string, length int) {
	switch {
	case glob[0] == '*':
		return "[^/]*", 1
	case glob[0] == '?':
		return "[^/]", 1
	case glob[0] == '[':
		return translateClass(glob)
	case glob[0] == '\\' && len(glob) > 1:
		return regexp.QuoteMeta(glob[1:2]), 2
	}
	return regexp.QuoteMeta(glob[:1]), 1
}

// translateClass converts a character class. If the class is not closed, the expression does not compile.
func translateClass(glob string) (expression string, length int) {
	opening, first := "[", 1
	if strings.HasPrefix(glob, "[!") || strings.HasPrefix(glob, "[^") {
		opening, first = "[^/", 2
	}
	members := glob[first:]
	if strings.HasPrefix(members, "]") || strings.HasPrefix(members, "-") {
		opening += `\`
	}
	var b strings.Builder
	for i := 0; i < len(members); i++ {
		from := i
		switch {
		case members[i] == '\\' && i+1 < len(members):
			i++
			if !strings.Contains(`\[]^-`, members[i:i+1]) { // In a regular expression, \d would not be a letter.
				from++
			}
		case strings.HasPrefix(members[i:], "[:"):
			i += strings.Index(members[i:], ":]") + 1
		case members[i] == ']' && i > 0:
			return opening + b.String() + "]", first + i + 1
		}
		b.WriteString(members[from : i+1])
	}
	return "(", len(glob)
}
