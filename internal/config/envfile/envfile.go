package envfile

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxSize is the size limit of a file in bytes. The kernel accepts no larger environment for a child.
const MaxSize = 2 << 20

// A Variable is one assignment in a file.
type Variable struct {
	Name  string
	Value string

	// Line and LastLine count from 1. They differ for a value of several lines.
	Line, LastLine int
	// Statement is the text of those lines, with LF between them.
	Statement string
	// Literal is the value as it is written, with its quotes and escapes but without a comment.
	Literal string
}

// A Warning describes a line that may not mean what its author intended.
type Warning struct {
	Line int
	// Text includes the remedy. It never quotes the file, because even an apparent name can be a part of a secret.
	Text string
}

const (
	textNoAssignment = "the line is not NAME=value, so it is ignored: correct it, or begin it with #"
	textBadQuotes    = "the value has no closing quote, or text follows that quote, so only this line is read: " +
		`close the quote, and write a double quote inside the value as \"`
	textContinuation = "a backslash at the end does not join lines, and stays in the value: put the value in quotes"
	textNotUTF8      = "the line is not UTF-8, and the program gets its bytes unchanged: save the file as UTF-8"
)

// Parse returns the assignments of a file in their order, and a warning for each line that it cannot read. The
// text is a result of textfile.Decode.
func Parse(text string) ([]Variable, []Warning) {
	var variables []Variable
	var warnings []Warning
	assigned := map[string]bool{}
	rest := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	for number := 1; rest != ""; number++ {
		rest = strings.TrimPrefix(rest, "\ufeff") // Concatenated files have byte-order marks on later lines.
		line, _, _ := strings.Cut(rest, "\n")
		statement, warning := line, ""
		name, valueStart := splitAssignment(line)
		exportedName, isExport := cutExport(line)
		switch {
		case isBlankOrComment(line):
		case name != "":
			v := Variable{Name: name, Line: number}
			warning = v.readValue(rest, valueStart)
			if warning == "" && !utf8.ValidString(v.Name+"="+v.Value) {
				warning = textNotUTF8
			}
			v.LastLine = number + strings.Count(v.Statement, "\n")
			variables = append(variables, v)
			assigned[name] = true
			statement = v.Statement
		case isExport && assigned[exportedName]: // Shell scripts assign a variable, and export it in another line.
		default:
			warning = textNoAssignment
		}
		if warning != "" {
			warnings = append(warnings, Warning{Line: number, Text: warning})
		}
		number += strings.Count(statement, "\n")
		rest = strings.TrimPrefix(rest[len(statement):], "\n")
	}
	return variables, warnings
}

// Describe returns the first limit warnings of a file as "path:line: text". The last message counts the others.
func Describe(path string, warnings []Warning, limit int) []string {
	var messages []string
	for _, w := range warnings[:min(limit, len(warnings))] {
		messages = append(messages, fmt.Sprintf("%s:%d: %s", path, w.Line, w.Text))
	}
	if omitted := len(warnings) - limit; omitted > 0 {
		messages[limit-1] += fmt.Sprintf(" (and %d more in this file)", omitted)
	}
	return messages
}

func isBlankOrComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#' || line[0] == ';'
}

// cutExport returns text without surrounding blanks and without the keyword export, and reports whether it had that.
func cutExport(text string) (string, bool) {
	text = strings.TrimSpace(text)
	after, found := strings.CutPrefix(text, "export")
	if !found || strings.IndexAny(after, " \t") != 0 {
		return text, false
	}
	return strings.TrimSpace(after), true
}

// splitAssignment returns the name in a line and the offset after its equals sign. The name is empty if the line is
// not an assignment.
func splitAssignment(line string) (name string, valueStart int) {
	before, _, found := strings.Cut(line, "=")
	name, _ = cutExport(before)
	if !found || strings.ContainsFunc(name, unicode.IsSpace) || strings.ContainsAny(name, `"'`) {
		return "", 0
	}
	return name, len(before) + 1
}

// readValue sets Value, Statement and Literal. The text is the rest of the file from the line of the assignment on,
// and start is the offset after the equals sign. The result is the text of a warning, or empty.
func (v *Variable) readValue(text string, start int) string {
	v.Statement, _, _ = strings.Cut(text, "\n")
	written := v.Statement[start:]
	v.Literal = strings.TrimSpace(written)
	if strings.IndexAny(v.Literal, `"'`) != 0 {
		v.Literal = strings.TrimSpace(cutComment(written))
		v.Value = v.Literal
		if strings.HasSuffix(v.Value, `\`) {
			return textContinuation
		}
		return ""
	}

	start += strings.IndexAny(written, `"'`)
	value, length, closed := readQuoted(text[start:])
	end := start + length
	trailer, _, _ := strings.Cut(text[end:], "\n")
	if after := strings.TrimSpace(trailer); !closed || after != "" && after[0] != '#' {
		// A stray quote must not swallow the assignments in the following lines.
		v.Value = trimQuotes(v.Literal)
		return textBadQuotes
	}
	v.Value = value
	v.Literal = text[start:end]
	v.Statement = text[:end+len(trailer)]
	return ""
}

// cutComment removes the comment after a value without quotes.
func cutComment(value string) string {
	for i := 1; i < len(value); i++ {
		if value[i] == '#' && (value[i-1] == ' ' || value[i-1] == '\t') {
			return value[:i]
		}
	}
	return value
}

// readQuoted decodes the quoted string with which text begins. The length includes both quotes.
func readQuoted(text string) (value string, length int, closed bool) {
	const escapes, decoded = `nrt"\$`, "\n\r\t\"\\$"
	quote := text[0]
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		c := text[i]
		if c == quote {
			return b.String(), i + 1, true
		}
		if c == '\\' && quote == '"' && i+1 < len(text) {
			if escape := strings.IndexByte(escapes, text[i+1]); escape >= 0 {
				c = decoded[escape]
				i++
			}
		}
		b.WriteByte(c)
	}
	return "", 0, false
}

// trimQuotes removes one pair of quotes around a value.
func trimQuotes(value string) string {
	if n := len(value); n >= 2 && (value[0] == '"' || value[0] == '\'') && value[n-1] == value[0] {
		return value[1 : n-1]
	}
	return value
}
