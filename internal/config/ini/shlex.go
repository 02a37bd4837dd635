package ini

import (
	"errors"
	"strings"
)

// These errors have the messages of Python's shlex, which Supervisor shows if it cannot split an environment
// option.
var (
	ErrNoClosingQuotation = Errorf(KindUnclosedQuote, "No closing quotation")
	ErrNoEscapedCharacter = errors.New("No escaped character")
)

// shlex implements Python's shlex lexer in POSIX mode, for the option environment. Command lines are split by
// process.SplitCommand.
type shlex struct {
	rest []rune
	// word reports whether a character may be part of an unquoted word.
	word func(rune) bool
	// comments makes '#' start a comment that extends to the end of the line.
	comments bool
}

func (l *shlex) readTokens() ([]string, error) {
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
			if err := l.readQuoted(c, &b); err != nil {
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

// readQuoted copies the text up to the closing quote into b. A backslash escapes only inside double quotes, and
// only a backslash or a double quote.
func (l *shlex) readQuoted(quote rune, b *strings.Builder) error {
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
