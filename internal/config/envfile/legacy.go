package envfile

import (
	"slices"
	"strings"
)

const (
	textChangedValue = "earlier releases read this line differently, because they did not support comments after a " +
		"value, escapes or values of several lines: if the program needs the text as it is written, " +
		"put it in single quotes"
	textChangedName = "earlier releases made a variable of this line, although it has no valid name: " +
		"correct the name if the program needs the variable"
	textChangedLineEnds = "earlier releases did not treat CR as a line end, and missed the variables after it: " +
		"check that the program should get them"
)

// Changes returns a warning for each line that Parse reads differently than earlier releases did.
func Changes(text string) []Warning {
	variables, _ := Parse(text)
	text = strings.ReplaceAll(trimByteOrderMark(text), "\r\n", "\n")
	if before, after, found := strings.Cut(text, "\r"); found && after != "" {
		return []Warning{{Line: strings.Count(before, "\n") + 1, Text: textChangedLineEnds}}
	}
	var changes []Warning
	lines := strings.Split(text, "\n")
	for _, v := range variables {
		if name, value := parseLegacyLine(lines[v.Line-1]); name != v.Name || value != v.Value {
			changes = append(changes, Warning{Line: v.Line, Text: textChangedValue})
		}
		clear(lines[v.Line-1 : v.LastLine])
	}
	for i, line := range lines {
		if name, _ := parseLegacyLine(line); name != "" {
			changes = append(changes, Warning{Line: i + 1, Text: textChangedName})
		}
	}
	slices.SortFunc(changes, func(a, b Warning) int { return a.Line - b.Line })
	return changes
}

// parseLegacyLine reads a line as earlier releases did. The name is empty if they ignored the line.
func parseLegacyLine(line string) (name, value string) {
	line, _ = cutExport(line)
	name, value, found := strings.Cut(line, "=")
	if !found || strings.HasPrefix(name, "#") {
		return "", ""
	}
	return strings.TrimSpace(name), trimQuotes(strings.TrimSpace(value))
}
