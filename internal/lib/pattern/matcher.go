package pattern

import (
	"bytes"
	"regexp"
	"regexp/syntax"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// A Matcher applies a regular expression to many lines, of which few match. Package regexp skips text quickly only
// if the expression begins with a literal. A Matcher first searches for the sequences of which each match contains one,
// and runs the expression only on the lines that have one. It is safe for concurrent use.
type Matcher struct {
	re *regexp.Regexp
	// sieves is empty if each line must go to re.
	sieves []*sieve
}

// NewMatcher returns a Matcher for the result of regexp.Compile.
func NewMatcher(re *regexp.Regexp) *Matcher {
	m := &Matcher{re: re}
	if _, isLiteral := re.LiteralPrefix(); isLiteral {
		return m
	}
	tree, err := syntax.Parse(re.String(), syntax.Perl)
	if err != nil {
		return m
	}
	for _, s := range findSequences(tree.Simplify()) {
		if len(m.sieves) == 0 || m.sieves[len(m.sieves)-1].used+len(s) > sieveBits {
			m.sieves = append(m.sieves, &sieve{})
		}
		m.sieves[len(m.sieves)-1].add(s)
	}
	return m
}

// Match reports whether the line contains a match of the expression, with or without its escape sequences. Users search
// for the text that a terminal shows, in which nothing separates a coloured word from its neighbours.
func (m *Matcher) Match(line []byte) bool {
	return mayMatch(m, line) && m.re.Match(line) ||
		bytes.IndexByte(line, ansi.ESC) >= 0 && m.matchVerbatim(ansi.Strip(string(line)))
}

// MatchString is like Match for a string.
func (m *Matcher) MatchString(line string) bool {
	return m.matchVerbatim(line) || strings.IndexByte(line, ansi.ESC) >= 0 && m.matchVerbatim(ansi.Strip(line))
}

func (m *Matcher) matchVerbatim(line string) bool { return mayMatch(m, line) && m.re.MatchString(line) }

// mayMatch returns false only if the expression does not match the line.
func mayMatch[Text string | []byte](m *Matcher, line Text) bool {
	for _, s := range m.sieves {
		if containsSequence(s, line) {
			return true
		}
	}
	return len(m.sieves) == 0
}

// sieveBits is the total length of the sequences that one sieve can hold.
const sieveBits = 64

// A sieve searches for several sequences in one pass, with the shift-and algorithm (bitap). Each position of a sequence
// has one bit, so neither alternatives nor the case of letters add to the cost.
type sieve struct {
	// positions has, for each byte, the positions at which it may stand.
	positions [256]uint64
	// first and last have the first and the last position of each sequence.
	first, last uint64
	// used is the number of bits in use.
	used int
}

// add adds a sequence that is not empty, and for which the sieve has room.
func (s *sieve) add(bytes sequence) {
	s.first |= 1 << s.used
	for _, set := range bytes {
		for b := range s.positions {
			if set.has(byte(b)) {
				s.positions[b] |= 1 << s.used
			}
		}
		s.used++
	}
	s.last |= 1 << (s.used - 1)
}

func containsSequence[Text string | []byte](s *sieve, line Text) bool {
	first, last := s.first, s.last
	// reached has each position up to which a sequence agrees with the bytes that were read last.
	var reached uint64
	for i := range len(line) {
		// The sum is faster than the union. It is the same, because the search ends when it reaches a last position.
		reached = (reached<<1 + first) & s.positions[line[i]]
		if reached&last != 0 {
			return true
		}
	}
	return false
}
