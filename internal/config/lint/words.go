package lint

import (
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// word is one word of a command. Its masked copies replace the characters that a shell would treat literally
// with maskChar.
type word struct {
	text    string
	bare    string // bare masks all quoted and escaped text. It is searched for shell operators.
	expands string // expands masks single-quoted and escaped text. It is searched for variables.
}

const maskChar = '\x00'

// quoted reports whether the whole word is quoted.
func (w word) quoted() bool { return w.bare != "" && strings.Trim(w.bare, string(maskChar)) == "" }

// isExpanded reports whether a shell may replace the word or a part of it.
func (w word) isExpanded() bool { return strings.ContainsAny(w.expands, "$`~*?[") }

// split splits a command into words in the same way as the daemon.
func split(command string) ([]word, error) {
	texts, err := process.SplitCommand(command)
	if err != nil {
		return nil, err
	}
	bare := maskedFields(command, false)
	expands := maskedFields(command, true)
	words := make([]word, len(texts))
	for i, text := range texts {
		words[i] = word{text: text, bare: bare[i], expands: expands[i]}
	}
	return words, nil
}

// maskedFields splits a valid command into words and masks quoted and escaped characters. If double is true,
// text in double quotes stays visible.
func maskedFields(command string, double bool) []string {
	var b strings.Builder
	quote, escaped := rune(0), false
	for _, c := range command {
		switch {
		case escaped:
			c = maskChar
			escaped = false
		case c == '\\' && quote != '\'':
			c = maskChar
			escaped = true
		case quote == 0 && (c == '\'' || c == '"'):
			c, quote = maskChar, c
		case quote != 0 && c == quote:
			c = maskChar
			quote = 0
		case quote == '\'' || quote == '"' && (!double || strings.ContainsRune(" \t\r\n", c)):
			c = maskChar
		}
		b.WriteRune(c)
	}
	return strings.FieldsFunc(b.String(), func(r rune) bool { return strings.ContainsRune(" \t\r\n", r) })
}
