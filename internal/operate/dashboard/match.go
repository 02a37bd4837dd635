package dashboard

import (
	"bytes"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

// matcher matches lines against a text or an RE2 regular expression, ignoring case. It is not safe for
// concurrent use.
type matcher struct {
	literal []byte         // lower-case text that every matching line contains; may be empty
	pattern *regexp.Regexp // nil if checking literal is sufficient
	lower   []byte         // reused buffer for the lower-cased line
}

func newMatcher(text string, regex bool) (*matcher, error) {
	flags := syntax.Perl | syntax.FoldCase
	if !regex {
		flags |= syntax.Literal
	}
	tree, err := syntax.Parse(text, flags)
	if err != nil {
		return nil, err
	}
	m := &matcher{literal: []byte(literalOf(tree))}
	if !regex && len(m.literal) == len(text) {
		return m, nil
	}
	m.pattern, err = regexp.Compile(tree.String())
	return m, err
}

// match reports whether a line matches. Regular expressions are slow, so it first checks for the required
// literal.
func (m *matcher) match(line []byte) bool {
	if len(m.literal) > 0 {
		m.lower = append(m.lower[:0], line...)
		beyond := false
		for i, c := range m.lower {
			if 'A' <= c && c <= 'Z' {
				m.lower[i] = c + ('a' - 'A')
			}
			beyond = beyond || c >= utf8.RuneSelf
		}
		// Two non-ASCII letters case-fold to ASCII letters: the Kelvin sign to k, and the long s to s.
		if beyond {
			for _, twin := range []struct{ is, as string }{{is: "\u212a", as: "k"}, {is: "\u017f", as: "s"}} {
				if bytes.Contains(m.lower, []byte(twin.is)) {
					m.lower = bytes.ReplaceAll(m.lower, []byte(twin.is), []byte(twin.as))
				}
			}
		}
		if !bytes.Contains(m.lower, m.literal) {
			return false
		}
	}
	return m.pattern == nil || m.pattern.Match(line)
}

// literalOf returns, in lower case, the longest ASCII text that every match of e must contain.
func literalOf(e *syntax.Regexp) (longest string) {
	switch e.Op {
	case syntax.OpLiteral:
		// Remove non-ASCII letters before lower-casing, because some of them, such as the Turkish dotted I,
		// become ASCII letters.
		for part := range strings.FieldsFuncSeq(string(e.Rune), func(r rune) bool { return r >= utf8.RuneSelf }) {
			if len(part) > len(longest) {
				longest = strings.ToLower(part)
			}
		}
	case syntax.OpConcat, syntax.OpCapture, syntax.OpPlus:
		for _, sub := range e.Sub {
			if part := literalOf(sub); len(part) > len(longest) {
				longest = part
			}
		}
	}
	return longest
}
