package procfile

import (
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

const nameCharacters = draft.Letters + draft.Digits + "_"

// shellSyntax has the characters that the shell interprets in a line but not in the value of a variable. The key is the
// quotation mark that is open, or 0.
var shellSyntax = map[byte]string{0: "'\"\\$`;&|<>()#\n", '"': "\"\\$`", '\'': "'"}

// substitute returns the command of a line such that the shell expands the variables that foreman replaces.
//
// foreman replaces the text $NAME for each variable of the env files, PORT and PS before the shell reads the line. So
// it also replaces them in single quotes, and substitute interrupts those quotes. Where the shell cannot do the same,
// the line gets a note.
func (env environment) substitute(line *draft.Setting) string {
	var command strings.Builder
	var quote byte
	isEscaped := false
	for rest := line.Value; rest != ""; {
		c, length := rest[0], 1
		text := rest[:1]
		switch {
		case c == '$':
			name := rest[1 : len(rest)-len(strings.TrimLeft(rest[1:], nameCharacters))]
			length += len(name)
			text = env.translateReference(line, name, quote, isEscaped)
		case isEscaped:
		case c == quote:
			quote = 0
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		}
		isEscaped = c == '\\' && !isEscaped && quote != '\''
		command.WriteString(text)
		rest = rest[length:]
	}
	return command.String()
}

// translateReference returns the text that stands for $name within the given quotation mark.
func (env environment) translateReference(line *draft.Setting, name string, quote byte, isEscaped bool) string {
	switch replaced := env.replacedPrefix(name); {
	case replaced == "":
	case replaced != name:
		line.Differ("foreman replaces $%s within $%s, and the shell does not. Write ${%[1]s} or ${%[2]s}",
			replaced, name)
	case isEscaped:
		line.Differ("foreman replaces $%s even after a backslash, and the shell does not. Check the command", name)
	default:
		if strings.ContainsAny(env.values[name], shellSyntax[quote]) {
			line.Differ("under foreman, the shell interprets special characters in the value of $%s. Here they are "+
				"plain text", name)
		}
		if quote == '\'' {
			return `'"$` + name + `"'`
		}
	}
	return "$" + name
}

// replacedPrefix returns the first variable in foreman's order whose name begins the given name, or "".
func (env environment) replacedPrefix(name string) string {
	first := ""
	for length := 1; length <= len(name); length++ {
		if position, ok := env.order[name[:length]]; ok && (first == "" || position < env.order[first]) {
			first = name[:length]
		}
	}
	return first
}
