package ini

import (
	"errors"
	"strings"
)

// The two errors of Python's shlex, which Supervisor shows when a command or an environment cannot be split.
var (
	ErrNoClosingQuotation = Errorf(KindUnclosedQuote, "No closing quotation")
	ErrNoEscapedCharacter = errors.New("No escaped character")
)

// Split cuts a command line into words as Python's shlex.split does: blanks separate, quotes group, a backslash escapes.
func Split(s string) ([]string, error) {
	l := shlex{rest: []rune(s), word: func(rune) bool { return true }}
	return l.all()
}

// shlex is Python's lexer of that name in its posix mode.
type shlex struct {
	rest     []rune
	word     func(rune) bool // may stand in a word
	comments bool            // '#' begins a comment up to the end of the line
}

func (l *shlex) all() ([]string, error) {
	var tokens []string
	for {
		token, ok, err := l.next()
		if err != nil {
			return nil, err
		}
		if !ok {
			return tokens, nil
		}
		tokens = append(tokens, token)
	}
}

// next returns the next token; ok is false at the end of the text.
func (l *shlex) next() (token string, ok bool, err error) {
	var b strings.Builder
	for len(l.rest) > 0 {
		c := l.rest[0]
		switch {
		case strings.ContainsRune(" \t\r\n", c):
			l.rest = l.rest[1:]
			if ok {
				return b.String(), true, nil
			}
		case l.comments && c == '#':
			l.skipLine()
			if ok {
				return b.String(), true, nil
			}
		case c == '\\':
			if len(l.rest) == 1 {
				return "", false, ErrNoEscapedCharacter
			}
			b.WriteRune(l.rest[1])
			l.rest = l.rest[2:]
			ok = true
		case c == '\'' || c == '"':
			l.rest = l.rest[1:]
			ok = true
			if err := l.quoted(c, &b); err != nil {
				return "", false, err
			}
		case l.word(c):
			b.WriteRune(c)
			l.rest = l.rest[1:]
			ok = true
		case ok:
			return b.String(), true, nil
		default:
			l.rest = l.rest[1:]
			return string(c), true, nil
		}
	}
	return b.String(), ok, nil
}

// quoted copies the text up to the closing quote. Only between double quotes a backslash escapes, and only itself and them.
func (l *shlex) quoted(quote rune, b *strings.Builder) error {
	for len(l.rest) > 0 {
		c := l.rest[0]
		l.rest = l.rest[1:]
		switch {
		case c == quote:
			return nil
		case c == '\\' && quote == '"':
			if len(l.rest) == 0 {
				return ErrNoEscapedCharacter
			}
			if l.rest[0] != '"' && l.rest[0] != '\\' {
				b.WriteRune(c)
			}
			b.WriteRune(l.rest[0])
			l.rest = l.rest[1:]
		default:
			b.WriteRune(c)
		}
	}
	return ErrNoClosingQuotation
}

func (l *shlex) skipLine() {
	for i, c := range l.rest {
		if c == '\n' {
			l.rest = l.rest[i+1:]
			return
		}
	}
	l.rest = nil
}
