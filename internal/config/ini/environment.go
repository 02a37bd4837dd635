package ini

import (
	"strings"
	"unicode/utf8"
)

// Pair is one KEY=value of an environment option.
type Pair struct{ Key, Value string }

// Pairs reads KEY="a,b",B='c' as Supervisor reads the environment option. An option given twice keeps its first place and its
// last value. What follows a value up to the next comma is lost when it is one token, as in Supervisor.
func Pairs(s string) ([]Pair, error) {
	pairs, _, err := ReadPairs(s)
	return pairs, err
}

// ReadPairs is like Pairs, and also returns what was lost: each token that stood where a comma is expected.
//
// Supervisor up to 4.3 takes a backslash for any other character, and all quotes from the ends of a value; those to come let it escape quotes. Such a
// value is an error in 4.3, nearly always, so it is read in the new way when the old one finds no sense in the text.
func ReadPairs(s string) (pairs []Pair, lost []string, err error) {
	tokens, err := oldTokens(s)
	if err == nil {
		pairs, lost, err = pairsOf(s, tokens)
	}
	if err == nil {
		return trimQuotes(pairs), lost, nil
	}
	l := shlex{rest: []rune(s), word: envWord, comments: true}
	if tokens, newErr := l.all(); newErr == nil {
		if pairs, lost, newErr := pairsOf(s, tokens); newErr == nil {
			return pairs, lost, nil
		}
	}
	return nil, nil, err
}

func pairsOf(s string, tokens []string) (pairs []Pair, lost []string, err error) {
	place := map[string]int{}
	for i := 0; i < len(tokens); i += 4 {
		if i+3 > len(tokens) || tokens[i+1] != "=" {
			return nil, nil, Errorf(KindBadEnvironment, "Unexpected end of key/value pairs in value '%s'", s)
		}
		if i+3 < len(tokens) && tokens[i+3] != "," {
			lost = append(lost, tokens[i+3])
		}
		key, value := tokens[i], tokens[i+2]
		if at, known := place[key]; known {
			pairs[at].Value = value
			continue
		}
		place[key] = len(pairs)
		pairs = append(pairs, Pair{Key: key, Value: value})
	}
	return pairs, lost, nil
}

func trimQuotes(pairs []Pair) []Pair {
	for i := range pairs {
		pairs[i].Value = strings.Trim(pairs[i].Value, `'"`)
	}
	return pairs
}

// oldTokens splits an environment option as Python's shlex does in its old mode: quotes stay, and begin a token only where a word does not go on.
func oldTokens(s string) ([]string, error) {
	var tokens []string
	for {
		s = strings.TrimLeft(s, " \t\r\n")
		if s == "" {
			return tokens, nil
		}
		switch c := s[0]; {
		case c == '#':
			s = afterLine(s)
		case c == '\'' || c == '"':
			end := strings.IndexByte(s[1:], c)
			if end < 0 {
				return nil, ErrNoClosingQuotation
			}
			tokens = append(tokens, s[:end+2])
			s = s[end+2:]
		default:
			word, rest := oldWord(s)
			tokens = append(tokens, word)
			s = rest
		}
	}
}

// oldWord takes the word or sign that begins the text. A comment does not end a word: it goes on in the next line.
func oldWord(s string) (word, rest string) {
	if r, size := utf8.DecodeRuneInString(s); !oldLetter(r) {
		return s[:size], s[size:]
	}
	var b strings.Builder
	for s != "" {
		switch c := s[0]; {
		case c == '#':
			s = afterLine(s)
		case c == '\'' || c == '"' || oldLetter(rune(c)):
			b.WriteByte(c)
			s = s[1:]
		default:
			return b.String(), s
		}
	}
	return b.String(), ""
}

func afterLine(s string) string {
	_, rest, _ := strings.Cut(s, "\n")
	return rest
}

// oldLetter reports whether a character belongs to an unquoted word in an environment option; any other one is a token of its own.
func oldLetter(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("_/.+-():", r)
}

// envWord is oldLetter for Supervisor versions to come, which know the letters of Latin-1 too.
func envWord(r rune) bool {
	return oldLetter(r) || 0xc0 <= r && r <= 0xff && r != 0xd7 && r != 0xf7 // but the signs of multiplication and division
}
