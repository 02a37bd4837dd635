package pattern

import (
	"fmt"
	"regexp/syntax"
)

// These limits keep a regular expression within a few megabytes. Package regexp alone allows several hundred.
const (
	maxRegexpBytes = 16 << 10
	maxRegexpTerms = 50_000
)

// CheckRegexpSize returns an error if compiling a regular expression would need too much memory. It leaves errors of
// syntax to the compiler.
func CheckRegexpSize(text string) error {
	if len(text) > maxRegexpBytes {
		return fmt.Errorf("the regular expression is longer than %d KiB", maxRegexpBytes>>10)
	}
	if tree, err := syntax.Parse(text, syntax.Perl); err == nil && countTerms(tree) > maxRegexpTerms {
		return fmt.Errorf("the regular expression has more than %d terms when its repetitions are written out", maxRegexpTerms)
	}
	return nil
}

// countTerms returns the number of characters and operators in an expression whose repetitions are written out.
func countTerms(re *syntax.Regexp) int {
	if re.Op == syntax.OpLiteral {
		return len(re.Rune)
	}
	terms := 1
	for _, sub := range re.Sub {
		terms += countTerms(sub)
	}
	return terms * max(re.Min, re.Max, 1)
}
