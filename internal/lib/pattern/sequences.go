package pattern

import (
	"math/bits"
	"regexp/syntax"
	"slices"
	"unicode"
	"unicode/utf8"
)

const (
	// maxJoinedBytes limits the total length of the sequences that result from joining two parts of an expression. It
	// leaves room in the same sieve for the exceptions of two, three and four bytes.
	maxJoinedBytes = sieveBits - (2 + 3 + 4)
	// maxClassSize is the number of characters above which a class is too common to search for.
	maxClassSize = 80
)

type byteSet [4]uint64

func (s *byteSet) add(b byte)      { s[b/64] |= 1 << (b % 64) }
func (s *byteSet) has(b byte) bool { return s[b/64]&(1<<(b%64)) != 0 }

func (s *byteSet) size() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// A sequence stands for each text that has one byte of each set, in order.
type sequence []byteSet

// A choice stands for each text that one of its sequences stands for.
type choice []sequence

// emptyText is the choice that every text contains.
var emptyText = choice{nil}

// frequency estimates the share of the offsets in a log at which the choice occurs. It is at least 1 if a sequence is empty.
func (c choice) frequency() (sum float64) {
	const commonBytes = 32
	for _, s := range c {
		share := 1.0
		for _, set := range s {
			share *= min(float64(set.size())/commonBytes, 1)
		}
		sum += share
	}
	return sum
}

func chooseRarer(a, b choice) choice {
	if b.frequency() < a.frequency() {
		return b
	}
	return a
}

// join returns each sequence of c followed by each sequence of next, or false if the result is too large.
func (c choice) join(next choice) (joined choice, ok bool) {
	size := 0
	for _, a := range c {
		for _, b := range next {
			size += max(len(a)+len(b), 1)
			if size > maxJoinedBytes {
				return nil, false
			}
			joined = append(joined, slices.Concat(a, b))
		}
	}
	return joined, true
}

// findSequences returns sequences of which each match of a simplified expression contains one. None is empty or longer
// than a sieve. The result is nil if the expression has no such sequences, or if they are too common to be of use.
func findSequences(re *syntax.Regexp) choice {
	var f sequenceFinder
	found := f.describe(re).choice
	if found.frequency() >= 1 {
		return nil
	}
	return slices.DeleteFunc(slices.Concat(found, f.exceptions[:]), func(s sequence) bool { return s == nil })
}

// A description holds for each match of a part of an expression, unless that match contains an exception.
type description struct {
	// choice occurs in the match.
	choice choice
	// isWhole is true if the choice covers the match from its first byte to its last.
	isWhole bool
}

type sequenceFinder struct {
	// exceptions has, by their length in UTF-8, the characters that are longer than others which may stand in their place.
	// For example, (?i)k also matches the Kelvin sign, which has three bytes.
	exceptions [utf8.UTFMax + 1]sequence
}

func (f *sequenceFinder) describe(re *syntax.Regexp) description {
	switch re.Op {
	case syntax.OpEmptyMatch, syntax.OpBeginLine, syntax.OpEndLine, syntax.OpBeginText, syntax.OpEndText,
		syntax.OpWordBoundary, syntax.OpNoWordBoundary:
		return description{choice: emptyText, isWhole: true}
	case syntax.OpLiteral:
		return describeSeries(re.Rune, func(r rune) description { return f.describeCharacter(listCases(r, re.Flags)) })
	case syntax.OpCharClass:
		return f.describeCharacter(listClass(re.Rune))
	case syntax.OpConcat:
		return describeSeries(re.Sub, f.describe)
	case syntax.OpCapture:
		return f.describe(re.Sub[0])
	case syntax.OpPlus:
		return description{choice: f.describe(re.Sub[0]).choice}
	case syntax.OpQuest:
		if part := f.describe(re.Sub[0]); part.isWhole && len(part.choice) < maxJoinedBytes {
			return description{choice: slices.Concat(part.choice, emptyText), isWhole: true}
		}
	case syntax.OpAlternate:
		all := description{isWhole: true}
		for _, sub := range re.Sub {
			part := f.describe(sub)
			all.choice = append(all.choice, part.choice...)
			all.isWhole = all.isWhole && part.isWhole
		}
		return all
	}
	return description{choice: emptyText}
}

// describeSeries describes parts that follow each other. It joins adjacent whole parts, and chooses the rarest result.
func describeSeries[Part any](parts []Part, describe func(Part) description) description {
	rarest, run, isWhole := emptyText, emptyText, true
	for _, p := range parts {
		part := describe(p)
		if !part.isWhole {
			rarest, run, isWhole = chooseRarer(chooseRarer(rarest, run), part.choice), emptyText, false
		} else if joined, ok := run.join(part.choice); ok {
			run = joined
		} else {
			rarest, run, isWhole = chooseRarer(rarest, run), part.choice, false
		}
	}
	if isWhole {
		return description{choice: run, isWhole: true}
	}
	return description{choice: chooseRarer(rarest, run)}
}

// describeCharacter describes one character, which may be any in the list.
func (f *sequenceFinder) describeCharacter(list []rune) description {
	// Package regexp reads each byte that is not UTF-8 as utf8.RuneError.
	isIrregular := func(r rune) bool { return r == utf8.RuneError || !utf8.ValidRune(r) }
	if len(list) == 0 || slices.ContainsFunc(list, isIrregular) {
		return description{choice: emptyText}
	}
	shortest := make(sequence, utf8.RuneLen(slices.Min(list)))
	for _, r := range list {
		into := shortest
		if length := utf8.RuneLen(r); length > len(shortest) {
			if f.exceptions[length] == nil {
				f.exceptions[length] = make(sequence, length)
			}
			into = f.exceptions[length]
		}
		for i, b := range []byte(string(r)) {
			into[i].add(b)
		}
	}
	return description{choice: choice{shortest}, isWhole: true}
}

// listCases returns the characters that a character of a literal matches.
func listCases(r rune, flags syntax.Flags) []rune {
	list := []rune{r}
	if flags&syntax.FoldCase != 0 {
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			list = append(list, other)
		}
	}
	return list
}

// listClass returns the characters in the ranges of a class, or nil if there are more than maxClassSize.
func listClass(ranges []rune) (list []rune) {
	for bounds := range slices.Chunk(ranges, 2) {
		if len(list)+int(bounds[1]-bounds[0]) >= maxClassSize {
			return nil
		}
		for r := bounds[0]; r <= bounds[1]; r++ {
			list = append(list, r)
		}
	}
	return list
}
