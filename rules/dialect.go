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

// pythonToken finds what a pattern consists of: escapes, character classes, beginnings and ends of groups, quantifiers, and single characters.
var pythonToken = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\\d+|\\U[[:xdigit:]]{8}|\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\(\?#[^)]*\)|\(\?P<|\(\?P=\w+\)|\(\?<[^=!]|\(\?'|` +
		`\(\?[a-zA-Z]*(?:-[a-zA-Z]*)?[:)]|\(|(?:[*+?]|\{(?:\d+(?:,\d*)?|,\d*)\})[+?]?|.`)
})

// classToken finds in a character class what pythonToken finds outside, and the brackets: plain characters for Python, for
// others the start of a POSIX class or of a subtraction.
var classToken = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\U[[:xdigit:]]{8}|\\.|\[`)
})

// pythonLetters are the letters that Python knows after a backslash.
const pythonLetters = "AbBdDsSwWZafnrtvxuUN"

// translation is a pattern on its way from Python's spelling to one that both engines know.
type translation struct {
	text    strings.Builder
	unicode bool  // names may be beyond ASCII: what is for ASCII alone has to say so
	ascii   bool  // \w and its like are for ASCII alone, by (?a)
	atom    int   // where that begins which a quantifier is for, -1 for nothing
	groups  []int // where the groups begin that are open
	scopes  []bool
}

// fromPython rewrites a pattern for names in ASCII, or for all with unicode set.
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
		t.open()
		token = "(?<"
	case strings.HasPrefix(token, "(?#"):
		return nil
	case strings.HasPrefix(token, "(?<"), strings.HasPrefix(token, "(?'"):
		return fmt.Errorf("unknown extension %s", token[1:])
	case strings.HasPrefix(token, "(?") && len(token) > 2:
		return t.flags(token)
	case token == "(":
		t.open()
	case token == ")":
		if last := len(t.groups) - 1; last >= 0 { // else the engines refuse it
			t.atom = t.groups[last]
			t.groups = t.groups[:last]
			t.ascii = t.scopes[last]
			t.scopes = t.scopes[:last]
		}
		t.text.WriteString(token)
		return nil
	case strings.ContainsRune("*+?", rune(token[0])), token[0] == '{' && len(token) > 1:
		t.quantify(token)
		return nil
	case token[0] == '\\':
		token, err = t.escape(token, false)
	case token[0] == '[' && len(token) > 1:
		token = "[" + classToken().ReplaceAllStringFunc(token[1:], func(part string) string {
			text, wrong := t.escape(part, true)
			err = cmp.Or(err, wrong)
			return text
		})
	}
	if !strings.HasPrefix(token, "(") {
		t.atom = t.text.Len()
	}
	t.text.WriteString(token)
	return err
}

func (t *translation) open() {
	t.groups = append(t.groups, t.text.Len())
	t.scopes = append(t.scopes, t.ascii)
	t.atom = -1
}

// quantify adds a quantifier. One with a + behind it gives nothing back of what it has matched, which is a group for the engines.
func (t *translation) quantify(token string) {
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

// flags adds flags for the pattern, (?ai), or the beginning of a group with some, (?i-s:. The engines do not know a and u.
func (t *translation) flags(token string) error {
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
		t.open()
	}
	t.ascii = strings.Contains(on, "a") || t.ascii && !strings.Contains(on, "u")
	bare := strings.NewReplacer("a", "", "u", "").Replace(token)
	if bare != "(?)" {
		t.text.WriteString(bare)
	}
	return nil
}

// asciiClasses are the escapes that stand for classes of characters, as they are in ASCII.
var asciiClasses = map[string]string{
	`\d`: `0-9`, `\w`: `0-9A-Z_a-z`, `\s`: ` \t-\r`,
	`\D`: "\x00-/:-\U0010FFFF", `\W`: "\x00-/:-@\\[-\\^`{-\U0010FFFF", `\S`: "\x00-\x08\x0e-\x1f!-\U0010FFFF",
}

// escape rewrites an escape, or a bracket in a class.
func (t *translation) escape(token string, inClass bool) (string, error) {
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

// escapeFromPython rewrites an escape, or a bracket in a class.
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

// anyClass finds escapes and character classes.
var anyClass = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\.|\[\^?\]?(?:\\.|[^\]\\])*\]`)
})

var anyEscape = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)\\.`)
})

// negations are the escapes that stand for what is not in a class.
var negations = map[string]string{`\D`: `[^\d]`, `\S`: `[^\s]`, `\W`: `[^\w]`}

// negationsLast writes [^\W\d] as [^\d\W], and \W alone as [^\w]: within a class, and where it puts the classes together that a
// text may begin with, regexp2 looks at nothing that follows a negation.
func negationsLast(text string) string {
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
