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
	path        *regexp.Regexp
	isNegated   bool
	needsFolder bool
}

// Parse compiles patterns. Each is one line of a .gitignore file, and no comment.
func Parse(lines []string) (Patterns, error) {
	var patterns Patterns
	for _, line := range lines {
		glob, isNegated := strings.CutPrefix(line, "!")
		glob, needsFolder := strings.CutSuffix(glob, "/")
		if !strings.Contains(glob, "/") {
			glob = "**/" + glob
		}
		path, err := regexp.Compile("(?s)^" + translatePath(strings.TrimPrefix(glob, "/")) + "$")
		if err != nil {
			return nil, fmt.Errorf(`%q is not a valid pattern: check its ranges, and write \[ for a bracket`, line)
		}
		patterns = append(patterns, pattern{path: path, isNegated: isNegated, needsFolder: needsFolder})
	}
	return patterns, nil
}

// Match reports whether the patterns exclude a relative path with slashes. It does not look at the parents of the
// path: like Git, the caller does not enter an excluded folder.
func (ps Patterns) Match(path string, isDir bool) bool {
	for _, p := range slices.Backward(ps) {
		if (isDir || !p.needsFolder) && p.path.MatchString(path) {
			return !p.isNegated
		}
	}
	return false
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
	for i := 0; i < len(members); i++ {
		switch {
		case members[i] == '\\':
			i++
		case strings.HasPrefix(members[i:], "[:"):
			i += strings.Index(members[i:], ":]") + 1
		case members[i] == ']' && i > 0:
			return opening + members[:i+1], first + i + 1
		}
	}
	return "(", len(glob)
}
