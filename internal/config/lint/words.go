package lint

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// word is one word of a command, with copies in which a veil hides the characters that a shell would take as they are.
type word struct {
	text    string
	bare    string // without what is quoted or escaped: here a shell finds its operators
	expands string // without what is in single quotes or escaped: here it expands variables
}

const veil = '\x00'

// quoted reports whether the word is in quotes as a whole.
func (w word) quoted() bool { return w.bare != "" && strings.Trim(w.bare, string(veil)) == "" }

// split cuts a command into words as the daemon does.
func split(command string) ([]word, error) {
	texts, err := ini.Split(command)
	if err != nil {
		return nil, err
	}
	bare := fields(command, false)
	expands := fields(command, true)
	words := make([]word, len(texts))
	for i, text := range texts {
		words[i] = word{text: text, bare: bare[i], expands: expands[i]}
	}
	return words, nil
}

// fields returns the words of a command that can be split, veiled. What is in double quotes stays if it is wanted.
func fields(command string, double bool) []string {
	var b strings.Builder
	quote, escaped := rune(0), false
	for _, c := range command {
		switch {
		case escaped:
			c = veil
			escaped = false
		case c == '\\' && quote != '\'':
			c = veil
			escaped = true
		case quote == 0 && (c == '\'' || c == '"'):
			c, quote = veil, c
		case quote != 0 && c == quote:
			c = veil
			quote = 0
		case quote == '\'' || quote == '"' && (!double || strings.ContainsRune(" \t\r\n", c)):
			c = veil
		}
		b.WriteRune(c)
	}
	return strings.FieldsFunc(b.String(), func(r rune) bool { return strings.ContainsRune(" \t\r\n", r) })
}
