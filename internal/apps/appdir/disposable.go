package appdir

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

// withDisposable returns c with the built-in patterns and those of a disposable option.
func (c classifier) withDisposable(option []string) (_ classifier, err error) {
	c.disposal, err = newDisposal(slices.Concat(builtInCaches, builtInMixed), option)
	if err == nil {
		c.databases, err = newDisposal(builtInCaches, option)
	}
	return c, err
}

// patternsForHome returns a disposable option as it applies in a home folder, for which ~/ stands.
func patternsForHome(option []string) []string {
	patterns := slices.Clone(builtInHome)
	for _, p := range option {
		if sign, name, hasTilde := strings.Cut(p, "~/"); hasTilde && (sign == "" || sign == "!") {
			p = sign + "/" + cmp.Or(name, "*")
		}
		patterns = append(patterns, p)
	}
	return patterns
}

func isNegation(pattern string) bool { return strings.HasPrefix(pattern, "!") }

// ListLastingShared returns the items of an app's option shared that are not disposable.
func ListLastingShared(app config.App) []string {
	c, err := classifier{}.withDisposable(app.Disposable)
	return slices.DeleteFunc(slices.Clone(app.Shared), func(item string) bool {
		return err == nil && c.databases.coversPath(path.Clean(item), strings.HasSuffix(item, "/"))
	})
}

// HasLastingData reports whether an app has a state directory, or a shared path that is not disposable.
func HasLastingData(app config.App) bool {
	return len(app.StateDirectories) > 0 || len(ListLastingShared(app)) > 0
}

// AreDisposable reports whether a disposable option covers all names of a result of survey.ListNames. It cannot look at
// the files, so it judges each like a database, and assumes that a negated pattern matches in any folder.
func AreDisposable(option, names []string) bool {
	inData, dataErr := newDisposal(builtInCaches, option)
	inHome, homeErr := newDisposal(builtInCaches, patternsForHome(option))
	isKept := func(name string) bool {
		if path.Base(name) == survey.AllFiles && inData.hasNegation {
			return true
		}
		if relative, isInHome := strings.CutPrefix(name, survey.HomePrefix); isInHome {
			return !inHome.coversPath(relative, false)
		}
		return !inData.coversPath(strings.TrimPrefix(name, "/"), false)
	}
	return dataErr == nil && homeErr == nil && !slices.ContainsFunc(names, isKept)
}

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
