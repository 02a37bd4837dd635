package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// A pathSyntax is a way in which options name files. The values are bits.
type pathSyntax int

const (
	patternList pathSyntax = 1 << iota // patternList is the syntax of exclude and disposable.
	excludeList                        // excludeList is set in addition to patternList, for exclude alone.
	sharedList
	plainPaths
)

// pathOptions has the syntax of each option of an app file that names files on the nodes.
var pathOptions = map[string]pathSyntax{
	"disposable":        patternList,
	"shared":            sharedList,
	"directory":         plainPaths,
	"env_files":         plainPaths,
	"readable":          plainPaths,
	"restart_on_change": plainPaths,
	"runtime_directory": plainPaths,
	"secret_env":        plainPaths,
	"sockets":           plainPaths,
	"source":            plainPaths,
	"state_directory":   plainPaths,
	"stderr_logfile":    plainPaths,
	"stdout_logfile":    plainPaths,
	"target":            plainPaths,
	"writable":          plainPaths,
}

const backslashAdvice = "has a backslash, which does not separate folders: write /"

// pathMistakes lists regular expressions for paths and patterns that are valid, but rarely do what their author means.
var pathMistakes = []struct {
	in                 pathSyntax
	expression, advice string
}{
	{
		in:         patternList | sharedList,
		expression: `^!?["']|["']$`,
		advice:     "matches only names with quotes: remove the quotes",
	},
	{
		in:         patternList,
		expression: `[^\\][ \t]`,
		advice:     `is one pattern: separate patterns with commas, or write \ before a space that belongs to a name`,
	},
	{in: patternList, expression: `;`, advice: "is one pattern: separate patterns with commas"},
	{in: sharedList, expression: `[ \t;]`, advice: "is one path: if you mean several, separate them with commas"},
	{
		in:         patternList,
		expression: `(^!?|/)\.\.?(/|$)|//`,
		advice:     "matches nothing: write /NAME for a file at the top of the app's folder",
	},
	{in: excludeList, expression: `^!?~/`, advice: "matches nothing: write /NAME for a file at the top of the app's folder"},
	{in: sharedList, expression: `^~/`, advice: "is not in a home folder: write a path inside the version's folder"},
	{
		in:         sharedList,
		expression: `[*?[{]|^!`,
		advice:     "is taken as a literal name, not as a pattern: list each file, or a whole folder as NAME/",
	},
	{in: patternList, expression: `\\[\w.]|\\$`, advice: backslashAdvice}, // Other backslashes escape a character.
	{in: sharedList | plainPaths, expression: `\\`, advice: backslashAdvice},
}

// FindDoubtfulExcludes returns warnings about the option exclude of the named app, which only the client applies.
func FindDoubtfulExcludes(doc *ini.Document, app string) []Problem {
	return findPathMistakes(doc, appKind+":"+app, "exclude", patternList|excludeList)
}

// FindDoubtfulPaths returns warnings about the options of an app file that name files on the nodes.
func FindDoubtfulPaths(doc *ini.Document) (warnings []Problem) {
	for _, section := range doc.Sections() {
		for _, key := range doc.Keys(section) {
			if syntax, namesFiles := pathOptions[key]; namesFiles {
				warnings = append(warnings, findPathMistakes(doc, section, key, syntax)...)
			}
		}
	}
	return warnings
}

func findPathMistakes(doc *ini.Document, section, key string, syntax pathSyntax) (warnings []Problem) {
	value, isSet := doc.Lookup(section, key)
	if !isSet {
		return nil
	}
	warn := func(format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		warnings = append(warnings, Problem{Pos: value.Pos, Section: section, Key: key, Text: text})
	}
	if syntax&patternList != 0 {
		for _, line := range findPastedLines(value.Text) {
			warn("the line %s is split at commas into the patterns %s: give each pattern its own line, "+
				"or write ? for a comma in a name", line, strings.Join(splitItems(line), " and "))
		}
	}
	items := splitItems(value.Text)
	for _, mistake := range pathMistakes {
		if mistake.in&syntax == 0 {
			continue
		}
		expression := regexp.MustCompile(mistake.expression)
		for _, item := range items {
			if expression.MatchString(item) {
				warn("%s %s", item, mistake.advice)
			}
		}
	}
	return warnings
}

// findPastedLines returns the lines of a value in which a comma seems to be a part of a pattern, as in .gitignore.
func findPastedLines(value string) []string {
	lines := strings.Split(strings.TrimSpace(value), "\n")
	hasPatternPerLine := slices.ContainsFunc(lines, func(line string) bool {
		return line != "" && !strings.Contains(line, ",")
	})
	innerComma := regexp.MustCompile(`\S,\S(.*[^,])?$`)
	// The usual .gitignore files have *.py,cover for coverage.py, and *,v for RCS.
	literalComma := regexp.MustCompile(`\*(\.py)?,(cover|v)(,|$)|\{[^}]*,|\[[^\]]*,`)
	return slices.DeleteFunc(lines, func(line string) bool {
		isPasted := literalComma.MatchString(line) || hasPatternPerLine && innerComma.MatchString(line)
		return !isPasted
	})
}
