package appdir

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/archive/gitignore"
)

// builtInDisposable has the patterns of the caches, logs and locks of common frameworks.
var builtInDisposable = []string{
	"__pycache__/", "node_modules/", "tmp/", "cache/", ".cache/", ".next/", "storage/framework/", "log/", "logs/",
	"/*.log", "*.pid", "*.lock", "celerybeat-schedule*",
}

// disposal decides which files may be lost. Unlike in .gitignore, a negated pattern also takes back a file inside a
// matching folder, because a pattern without effect would lose data.
type disposal struct {
	// outside applies to the entries of an ordinary folder, and inside to those of a disposable one.
	outside, inside gitignore.Patterns
	hasNegation     bool
}

func newDisposal(option []string) (disposal, error) {
	patterns, err := gitignore.Parse(slices.Concat([]string{"*"}, builtInDisposable, option))
	if err != nil {
		return disposal{}, fmt.Errorf("disposable: %w", err)
	}
	isNegation := func(line string) bool { return strings.HasPrefix(line, "!") }
	return disposal{outside: patterns[1:], inside: patterns, hasNegation: slices.ContainsFunc(option, isNegation)}, nil
}

func (d disposal) covers(e entry, isParentDisposable bool) bool {
	if isParentDisposable {
		return !d.hasNegation || d.inside.Match(e.name, e.isFolder())
	}
	return d.outside.Match(e.name, e.isFolder())
}
