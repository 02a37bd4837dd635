package dashboard

import (
	"bytes"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

// matcher finds lines with a text or a regular expression (RE2), whatever their case. It is for one goroutine.
type matcher struct {
	literal []byte         // in lower case: each line that matches has it, "" for none
	pattern *regexp.Regexp // nil when literal is all there is
	lower   []byte         // the line in lower case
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

// match reports whether a line matches. An expression takes its time, so that it only sees lines that have its longest literal.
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
		if beyond { // two letters are others of ASCII in another case
			for _, twin := range []struct{ is, as string }{{is: "\u212a", as: "k"}, {is: "\u017f", as: "s"}} { // the Kelvin sign, and the long s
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

// literalOf is the longest text of ASCII characters that everything has that an expression matches, in lower case.
func literalOf(e *syntax.Regexp) (longest string) {
	switch e.Op {
	case syntax.OpLiteral:
		// Letters beyond ASCII go first: some have a small form with a letter of ASCII, such as the Turkish capital I with a dot.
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
