package appdir

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/archive/gitignore"
)

// The built-in patterns name the caches, logs and locks of common frameworks.
var (
	// builtInCaches also covers databases, because these names say that the content is temporary.
	builtInCaches = []string{
		"__pycache__/", "tmp/", "cache/", ".cache/", "/*.log", "*.pid", "*.lock", "celerybeat-schedule*",
	}
	// builtInMixed covers no database, because some apps keep theirs among packages, build results or logs.
	builtInMixed = []string{packagesFolder, ".next/", "storage/framework/", "log/", "logs/"}
)

// packagesFolder holds installed packages, some of which come with databases.
const packagesFolder = "node_modules/"

// standaloneFolder is a copy of a Next.js project, in which the server runs and stores its uploads.
const standaloneFolder = ".next/standalone"

// covers is like disposal.covers, but the built-in pattern .next/ does not extend to standaloneFolder.
func (c classifier) covers(e entry, isParentDisposable bool) bool {
	if e.isFolder() && strings.HasSuffix(e.name, standaloneFolder) {
		return c.databases.coversPath(e.name, true)
	}
	return c.disposal.covers(e, isParentDisposable)
}

// disposal decides which files may be lost. Unlike in .gitignore, a negated pattern also takes back a file inside a
// matching folder, because a pattern without effect would lose data.
type disposal struct {
	// outside applies to the entries of an ordinary folder, and inside to those of a disposable one.
	outside, inside gitignore.Patterns
	hasNegation     bool
}

func newDisposal(builtIn, option []string) (disposal, error) {
	patterns, err := gitignore.Parse(slices.Concat([]string{"*"}, builtIn, option))
	if err != nil {
		return disposal{}, fmt.Errorf("disposable: %w", err)
	}
	isNegation := func(line string) bool { return strings.HasPrefix(line, "!") }
	return disposal{outside: patterns[1:], inside: patterns, hasNegation: slices.ContainsFunc(option, isNegation)}, nil
}

func (d disposal) covers(e entry, isParentDisposable bool) bool {
	return d.matches(e.name, e.isFolder(), isParentDisposable)
}

// coversPath is like covers, but examines the parents of the clean, relative name itself.
func (d disposal) coversPath(name string, isFolder bool) bool {
	return name != path.Dir(name) && d.matches(name, isFolder, d.coversPath(path.Dir(name), true))
}

func (d disposal) matches(name string, isFolder, isParentDisposable bool) bool {
	if isParentDisposable {
		return !d.hasNegation || d.inside.Match(name, isFolder)
	}
	return d.outside.Match(name, isFolder)
}
