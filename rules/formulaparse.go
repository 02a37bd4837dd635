package rules

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxNesting limits the nesting of parentheses, calls and negations, so that no formula can overflow the stack.
const maxNesting = 200

// ParseFormula parses an operational_status expression. White space, comments and line continuations follow
// Python's rules for text inside parentheses. An error reports the column, counted in characters from 1,
// including line breaks.
func ParseFormula(text string) (*Formula, error) {
	p := &formulaParser{text: text}
	p.next()
	root, err := p.disjunction()
	if err == nil && p.token.kind != tokenEnd {
		err = p.unexpected("'and', 'or' or the end of the formula")
	}
	if err != nil {
		return nil, err
	}
	return &Formula{text: text, root: root}, nil
}

type tokenKind int

const (
	tokenEnd tokenKind = iota
	tokenWord
	tokenLiteral
	tokenSymbol
)

type token struct {
	kind   tokenKind
	text   string // text is the token's source text, or the decoded value of a string literal.
	offset int    // offset is the token's byte offset in the formula.
	err    error  // err is set for an invalid string literal.
}

// formulaParser is a recursive-descent parser with one token of lookahead.
type formulaParser struct {
	text  string
	pos   int // pos is the byte offset after the current token.
	token token
	depth int
}

func (p *formulaParser) disjunction() (expr, error) { return p.junction("or", p.conjunction) }

func (p *formulaParser) conjunction() (expr, error) { return p.junction("and", p.negation) }

func (p *formulaParser) junction(operator string, operand func() (expr, error)) (expr, error) {
	first, err := operand()
	if err != nil || !p.isWord(operator) {
		return first, err
	}
	terms := []expr{first}
	for p.isWord(operator) {
		p.next()
		term, err := operand()
		if err != nil {
			return nil, err
		}
		terms = append(terms, term)
	}
	return junction{and: operator == "and", terms: terms}, nil
}

func (p *formulaParser) negation() (expr, error) {
	p.depth++
	if p.depth > maxNesting {
		return nil, p.errorAt(p.token.offset, "nested too deeply")
	}
	defer func() { p.depth-- }()
	if !p.isWord("not") {
		return p.primary()
	}
	p.next()
	term, err := p.negation()
	return negation{term: term}, err
}

func (p *formulaParser) primary() (expr, error) {
	switch t := p.token; {
	case t.kind == tokenLiteral:
		return p.operand()
	case t.kind == tokenSymbol && t.text == "(":
		return p.parenthesis()
	case t.kind == tokenWord && (t.text == "any" || t.text == "all"):
		p.next()
		if p.token.text != "(" || p.token.kind != tokenSymbol {
			return nil, p.unexpected("( after " + t.text)
		}
		arg, err := p.parenthesis()
		return call{all: t.text == "all", arg: arg}, err
	}
	return nil, p.unexpected("a quoted name, 'any', 'all', 'not' or '('")
}

// parenthesis parses an expression in parentheses. The current token is the opening parenthesis.
func (p *formulaParser) parenthesis() (expr, error) {
	opened := p.token.offset
	p.next()
	inner, err := p.disjunction()
	if err != nil {
		return nil, err
	}
	if p.token.kind == tokenEnd {
		return nil, p.errorAt(opened, "( is never closed")
	}
	if p.token.kind != tokenSymbol || p.token.text != ")" {
		return nil, p.unexpected(")")
	}
	p.next()
	return inner, nil
}

// operand parses a quoted name or pattern. Adjacent string literals are concatenated, as in Python.
func (p *formulaParser) operand() (expr, error) {
	at := p.token.offset
	var text strings.Builder
	for p.token.kind == tokenLiteral {
		if p.token.err != nil {
			return nil, p.token.err
		}
		text.WriteString(p.token.text)
		p.next()
	}
	// Supvisors wraps the text in ^ and $ without a group, so in "a|b" the alternative "a" also matches a
	// prefix of the name.
	pattern, err := CompilePattern(`\A(?:^` + text.String() + `$)`)
	if err != nil {
		return nil, p.errorAt(at, "%q is not a regular expression: %w", text.String(), err)
	}
	return operand{text: text.String(), pattern: pattern}, nil
}

func (p *formulaParser) isWord(w string) bool { return p.token.kind == tokenWord && p.token.text == w }

func (p *formulaParser) unexpected(wanted string) error {
	switch t := p.token; t.kind {
	case tokenEnd:
		return p.errorAt(t.offset, "unexpected end, expected %s", wanted)
	case tokenLiteral:
		return p.errorAt(t.offset, "unexpected string, expected %s", wanted)
	default:
		return p.errorAt(t.offset, "unexpected %q, expected %s", t.text, wanted)
	}
}

func (p *formulaParser) errorAt(at int, format string, args ...any) error {
	return fmt.Errorf("column %d: %w", utf8.RuneCountInString(p.text[:at])+1, fmt.Errorf(format, args...))
}

// next advances p.token to the next token.
func (p *formulaParser) next() {
	p.skipSpace()
	t := token{kind: tokenSymbol, offset: p.pos}
	rest := p.text[p.pos:]
	letters := strings.IndexFunc(rest+" ", func(r rune) bool {
		return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
	switch {
	case rest == "":
		t.kind = tokenEnd
	case stringStart().MatchString(rest):
		t.kind = tokenLiteral
		t.text, t.err = p.readLiteral()
	case letters > 0:
		t.kind = tokenWord
		t.text = rest[:letters]
		p.pos += letters
	default:
		_, size := utf8.DecodeRuneInString(rest)
		t.text = rest[:size]
		p.pos += size
	}
	p.token = t
}

func (p *formulaParser) skipSpace() {
	for {
		p.pos = len(p.text) - len(strings.TrimLeftFunc(p.text[p.pos:], unicode.IsSpace))
		switch rest := p.text[p.pos:]; {
		case strings.HasPrefix(rest, "\\\n"):
			p.pos += len("\\\n")
		case strings.HasPrefix(rest, "#"):
			line, _, _ := strings.Cut(rest, "\n")
			p.pos += len(line)
		default:
			return
		}
	}
}
