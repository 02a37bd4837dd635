package dashboard

import (
	"regexp"
	"regexp/syntax"

	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// newMatcher returns a matcher for a text or an RE2 regular expression, which ignores case.
func newMatcher(text string, regex bool) (*pattern.Matcher, error) {
	if !regex {
		text = regexp.QuoteMeta(text)
	}
	if err := pattern.CheckRegexpSize(text); err != nil {
		return nil, err
	}
	// With the prefix (?i) in place of the flag, an error would quote more than the user has typed.
	tree, err := syntax.Parse(text, syntax.Perl|syntax.FoldCase)
	if err != nil {
		return nil, err
	}
	re, err := regexp.Compile(tree.String())
	if err != nil {
		return nil, err
	}
	return pattern.NewMatcher(re), nil
}
