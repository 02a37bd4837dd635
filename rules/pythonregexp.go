package rules

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"
)

// pythonToken splits a Python regular expression into tokens: escapes, character classes, group delimiters,
// quantifiers and single characters.
var pythonToken = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\\d+|\\U[[:xdigit:]]{8}|\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|` +
		`\(\?#[^)]*\)|\(\?P<|\(\?P=\w+\)|\(\?<[^=!]|\(\?'|` +
		`\(\?[a-zA-Z]*(?:-[a-zA-Z]*)?[:)]|\(|(?:[*+?]|\{(?:\d+(?:,\d*)?|,\d*)\})[+?]?|.`)
})

// classToken matches the escapes and opening brackets inside a character class. Python reads such a bracket
// literally, but the Go engines read it as the start of a POSIX class or a subtraction.
var classToken = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\U[[:xdigit:]]{8}|\\.|\[`)
})

// pythonLetters lists the letters that Python accepts after a backslash in a regular expression.
const pythonLetters = "AbBdDsSwWZafnrtvxuUN"

// translation holds the state for rewriting a Python regular expression in the syntax of regexp and regexp2.
type translation struct {
	text    strings.Builder
	unicode bool   // unicode is true if the output must handle non-ASCII text.
	ascii   bool   // ascii is true while the (?a) flag restricts classes such as \w to ASCII.
	atom    int    // atom is the offset in text of the item that a quantifier would repeat, or -1.
	groups  []int  // groups holds the offsets in text of the open groups.
	scopes  []bool // scopes holds the value of ascii to restore when each open group closes.
}

// fromPython translates a Python regular expression. Unless unicode is true, the result is valid only for ASCII
// text.
func fromPython(source string, unicode bool) (string, error) {
	t := &translation{unicode: unicode, atom: -1}
	for _, token := range pythonToken().FindAllString(source, -1) {
		if err := t.add(token); err != nil {
			return "", err
		}
	}
	return t.text.String(), nil
}

func (t *translation) add(token string) (err error) {
	switch {
	case strings.HasPrefix(token, "(?P="):
		token = `\k<` + token[len("(?P="):len(token)-1] + ">"
	case token == "(?P<":
		t.openGroup()
		token = "(?<"
	case strings.HasPrefix(token, "(?#"):
		return nil
	case strings.HasPrefix(token, "(?<"), strings.HasPrefix(token, "(?'"):
		return fmt.Errorf("unknown extension %s", token[1:])
	case strings.HasPrefix(token, "(?") && len(token) > 2:
		return t.addFlags(token)
	case token == "(":
		t.openGroup()
	case token == ")":
		if last := len(t.groups) - 1; last >= 0 { // An unmatched ")" is left for the regexp compiler to reject.
			t.atom = t.groups[last]
			t.groups = t.groups[:last]
			t.ascii = t.scopes[last]
			t.scopes = t.scopes[:last]
		}
		t.text.WriteString(token)
		return nil
	case strings.ContainsRune("*+?", rune(token[0])), token[0] == '{' && len(token) > 1:
		t.addQuantifier(token)
		return nil
	case token[0] == '\\':
		token, err = t.translateEscape(token, false)
	case token[0] == '[' && len(token) > 1:
		token = "[" + classToken().ReplaceAllStringFunc(token[1:], func(part string) string {
			text, escapeErr := t.translateEscape(part, true)
			err = cmp.Or(err, escapeErr)
			return text
		})
	}
	if !strings.HasPrefix(token, "(") {
		t.atom = t.text.Len()
	}
	t.text.WriteString(token)
	return err
}

func (t *translation) openGroup() {
	t.groups = append(t.groups, t.text.Len())
	t.scopes = append(t.scopes, t.ascii)
	t.atom = -1
}

// addQuantifier appends a quantifier. It rewrites a possessive quantifier such as *+ as an atomic group.
func (t *translation) addQuantifier(token string) {
	if strings.HasPrefix(token, "{,") {
		token = "{0" + token[1:]
	}
	if len(token) < 2 || !strings.HasSuffix(token, "+") || t.atom < 0 {
		t.text.WriteString(token)
		return
	}
	text := t.text.String()
	t.text.Reset()
	t.text.WriteString(text[:t.atom] + "(?>" + text[t.atom:] + token[:len(token)-1] + ")")
}

// addFlags appends inline flags such as (?ai), or the start of a group with flags such as "(?i-s:". It removes
// the flags a and u, which regexp and regexp2 do not support.
func (t *translation) addFlags(token string) error {
	on, off, _ := strings.Cut(token[2:len(token)-1], "-")
	switch {
	case token == "(?)":
		return fmt.Errorf("unknown extension %s", token[1:])
	case strings.Contains(on, "a") && strings.Contains(on, "u"):
		return errors.New("the flags a and u exclude each other")
	case strings.Contains(on, "L"), strings.ContainsAny(off, "auL"):
		return fmt.Errorf("bad flags %s", token)
	}
	group := strings.HasSuffix(token, ":")
	if group {
		t.openGroup()
	}
	t.ascii = strings.Contains(on, "a") || t.ascii && !strings.Contains(on, "u")
	bare := strings.NewReplacer("a", "", "u", "").Replace(token)
	if bare != "(?)" {
		t.text.WriteString(bare)
	}
	return nil
}

// asciiClasses maps class escapes such as \d to their ASCII-only character ranges.
var asciiClasses = map[string]string{
	`\d`: `0-9`, `\w`: `0-9A-Z_a-z`, `\s`: ` \t-\r`,
	`\D`: "\x00-/:-\U0010FFFF", `\W`: "\x00-/:-@\\[-\\^`{-\U0010FFFF", `\S`: "\x00-\x08\x0e-\x1f!-\U0010FFFF",
}

// translateEscape translates an escape sequence, or a bracket inside a character class, and honors the (?a)
// flag.
func (t *translation) translateEscape(token string, inClass bool) (string, error) {
	if t.ascii && t.unicode {
		switch class := asciiClasses[token]; {
		case class != "" && inClass:
			return class, nil
		case class != "":
			return "[" + class + "]", nil
		case token == `\b` && !inClass:
			return `(?:(?<=[0-9A-Z_a-z])(?![0-9A-Z_a-z])|(?<![0-9A-Z_a-z])(?=[0-9A-Z_a-z]))`, nil
		case token == `\B` && !inClass:
			return `(?:(?<=[0-9A-Z_a-z])(?=[0-9A-Z_a-z])|(?<![0-9A-Z_a-z])(?![0-9A-Z_a-z]))`, nil
		}
	}
	return escapeFromPython(token)
}

// escapeFromPython translates an escape sequence, or a bracket inside a character class, regardless of flags.
func escapeFromPython(token string) (string, error) {
	switch c, size := utf8.DecodeRuneInString(token[1:]); {
	case token == "[":
		return `\[`, nil
	case token == `\Z`:
		return `\z`, nil
	case len(token) == len(`\U0001F600`):
		code, err := strconv.ParseUint(token[2:], 16, 32)
		if err != nil || code > utf8.MaxRune {
			return token, fmt.Errorf("bad escape %s", token)
		}
		return regexp.QuoteMeta(string(rune(code))), nil
	case c == '_' || c >= utf8.RuneSelf && size > 0:
		return token[1:], nil
	case ('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z') && !strings.ContainsRune(pythonLetters, c):
		return token, fmt.Errorf("bad escape %s", token)
	}
	return token, nil
}

// anyClass matches escape sequences and character classes.
var anyClass = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\.|\[\^?\]?(?:\\.|[^\]\\])*\]`)
})

var anyEscape = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\.`)
})

// negations maps the negated class escapes to equivalent bracket expressions.
var negations = map[string]string{`\D`: `[^\d]`, `\S`: `[^\s]`, `\W`: `[^\w]`}

// moveNegationsLast rewrites [^\W\d] as [^\d\W], and a lone \W as [^\w]. This works around a bug in regexp2,
// which ignores whatever follows a negated escape, both inside a class and when it computes the possible first
// characters of a match.
func moveNegationsLast(text string) string {
	return anyClass().ReplaceAllStringFunc(text, func(token string) string {
		if token[0] != '[' {
			return cmp.Or(negations[token], token)
		}
		var last strings.Builder
		rest := anyEscape().ReplaceAllStringFunc(token[:len(token)-1], func(escape string) string {
			if negations[escape] == "" {
				return escape
			}
			last.WriteString(escape)
			return ""
		})
		return rest + last.String() + "]"
	})
}
