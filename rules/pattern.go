package rules

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dlclark/regexp2"
)

// matchTimeout limits the time of a backtracking match. After a timeout, the pattern counts as not matching.
const matchTimeout = 100 * time.Millisecond

// maxRepeatedBytes is the length of the longest pattern with counted repetitions that Go's regexp package gets. Unlike
// regexp2, it writes them out, so its memory can grow a thousand times faster than the pattern.
const maxRepeatedBytes = 128

// A Pattern is a regular expression in Python's syntax. It is immutable and safe for concurrent use.
//
// Where possible, a Pattern uses Go's linear-time regexp package. It falls back to regexp2 for lookaround and
// backreferences, and for non-ASCII text, where Python's classes such as \w match more characters. A regexp2
// search times out after 100 ms.
type Pattern struct {
	source string
	ascii  *regexp.Regexp // ascii is nil if Go's regexp package cannot express the pattern, or would need much memory.
	full   *regexp2.Regexp
}

// CompilePattern compiles a regular expression in the syntax of Python's re.compile. The error describes the
// mistake without quoting the whole pattern.
func CompilePattern(source string) (*Pattern, error) {
	text, err := fromPython(source, true)
	if err != nil {
		return nil, err
	}
	full, err := regexp2.Compile(moveNegationsLast(text), regexp2.None)
	if err != nil {
		reason, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "error parsing regexp: "), " in `")
		return nil, errors.New(reason)
	}
	full.MatchTimeout = matchTimeout
	p := &Pattern{source: source, full: full}
	text, _ = fromPython(source, false) // The same source was translated without an error above.
	if len(source) <= maxRepeatedBytes || !strings.Contains(source, "{") {
		p.ascii, _ = regexp.Compile(text)
	}
	return p, nil
}

// String returns the pattern as written.
func (p *Pattern) String() string { return p.source }

// Search reports whether the pattern matches anywhere in text, like Python's re.search. It returns false on a
// timeout.
func (p *Pattern) Search(text string) bool {
	_, ok := p.find(text)
	return ok
}

// Searcher returns a function like [Pattern.Search] with a total time budget, for untrusted patterns. Once its
// calls have used up limit, the function always returns false, so the total time is at most limit plus one
// search. The function is not safe for concurrent use.
func (p *Pattern) Searcher(limit time.Duration) func(text string) bool {
	return func(text string) bool {
		if limit <= 0 {
			return false
		}
		start := time.Now()
		defer func() { limit -= time.Since(start) }()
		return p.Search(text)
	}
}

// find returns the length of the leftmost match in characters, and whether there is a match.
func (p *Pattern) find(text string) (length int, ok bool) {
	if p.ascii != nil && isPlainASCII(text) {
		loc := p.ascii.FindStringIndex(text)
		if loc == nil {
			return 0, false
		}
		return loc[1] - loc[0], true
	}
	m, err := p.full.FindStringMatch(text)
	if err != nil || m == nil {
		return 0, false
	}
	return m.Length, true
}

// isPlainASCII reports whether s is ASCII without newlines, so that Go's regexp behaves like Python's. Unlike
// Python, Go does not match $ before a final newline.
func isPlainASCII(s string) bool {
	for i := 0; i < len(s); i++ {
		if s[i] >= utf8.RuneSelf || s[i] == '\n' {
			return false
		}
	}
	return true
}

// compileSelector compiles the pattern attribute of an element. Supvisors wraps the pattern in a capturing
// group, so backreferences start at \2.
func compileSelector(source string) (*Pattern, error) {
	if slices.Contains(pythonToken().FindAllString(source, -1), `\1`) {
		return nil, errors.New(`\1 is the whole pattern, the first group is \2`)
	}
	return CompilePattern("(" + source + ")")
}
