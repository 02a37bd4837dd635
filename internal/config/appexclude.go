package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// GitignoreMode is the value of an app's option gitignore. It says what deploy does with the files that Git ignores.
type GitignoreMode string

// These are the values of the option gitignore.
const (
	WarnOfIgnored GitignoreMode = ""
	SkipIgnored   GitignoreMode = "true"
	UploadIgnored GitignoreMode = "false"
)

func parseGitignoreMode(text string) (GitignoreMode, error) {
	skips, err := ini.Bool(text)
	if skips {
		return SkipIgnored, err
	}
	return UploadIgnored, err
}

// excludeMistakes lists regular expressions for patterns that are valid, but rarely do what their author means.
var excludeMistakes = []struct{ expression, advice string }{
	{expression: `^!?["']|["']$`, advice: "matches only names with quotes: remove the quotes"},
	{
		expression: `[^\\][ \t]`,
		advice:     `is one pattern: separate patterns with commas, or write \ before a space that belongs to a name`,
	},
	{expression: `;`, advice: "is one pattern: separate patterns with commas"},
	{
		expression: `(^!?|/)\.\.?(/|$)|//|^!?~/`,
		advice:     "matches nothing: write /NAME for a file at the top of the app's folder",
	},
	{expression: `\\[\w.]|\\$`, advice: "has a backslash, which does not separate folders: write /"},
}

// FindDoubtfulExcludes returns warnings about the option exclude of the named app.
func FindDoubtfulExcludes(doc *ini.Document, app string) (warnings []Problem) {
	section := appKind + ":" + app
	value, isSet := doc.Lookup(section, "exclude")
	if !isSet {
		return nil
	}
	warn := func(format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		warnings = append(warnings, Problem{Pos: value.Pos, Section: section, Key: "exclude", Text: text})
	}
	for _, line := range findPastedLines(value.Text) {
		warn("the line %s is split at commas into the patterns %s: give each pattern its own line, "+
			"or write ? for a comma in a name", line, strings.Join(splitItems(line), " and "))
	}
	patterns := splitItems(value.Text)
	for _, mistake := range excludeMistakes {
		expression := regexp.MustCompile(mistake.expression)
		for _, pattern := range patterns {
			if expression.MatchString(pattern) {
				warn("%s %s", pattern, mistake.advice)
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
