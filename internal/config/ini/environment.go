package ini

import (
	"strings"
	"unicode/utf8"
)

// Pair is one KEY=value of an environment option.
type Pair struct{ Key, Value string }

// Pairs parses KEY="a,b",B='c' as Supervisor parses the environment option. A repeated key keeps its first
// position and its last value. As in Supervisor, a single stray token in place of a comma is dropped.
func Pairs(s string) ([]Pair, error) {
	pairs, _, err := ReadPairs(s)
	return pairs, err
}

// ReadPairs is like Pairs, but also returns the tokens that were dropped because they stood in place of a
// comma.
//
// Supervisor up to 4.3 treats a backslash as an ordinary character and trims all quotes from both ends of a
// value. Later versions allow escaped quotes, which are almost always an error in 4.3. ReadPairs therefore
// tries the 4.3 syntax first, and falls back to the newer syntax.
func ReadPairs(s string) (pairs []Pair, lost []string, err error) {
	tokens, err := legacyTokens(s)
	if err == nil {
		pairs, lost, err = pairsOf(s, tokens)
	}
	if err == nil {
		return trimQuotes(pairs), lost, nil
	}
	l := shlex{rest: []rune(s), word: isEnvWordChar, comments: true}
	if tokens, newErr := l.readTokens(); newErr == nil {
		if pairs, lost, newErr := pairsOf(s, tokens); newErr == nil {
			return pairs, lost, nil
		}
	}
	return nil, nil, err
}

func pairsOf(s string, tokens []string) (pairs []Pair, lost []string, err error) {
	indexByKey := map[string]int{}
	for i := 0; i < len(tokens); i += 4 {
		if i+3 > len(tokens) || tokens[i+1] != "=" {
			return nil, nil, Errorf(KindBadEnvironment, "Unexpected end of key/value pairs in value '%s'", s)
		}
		if i+3 < len(tokens) && tokens[i+3] != "," {
			lost = append(lost, tokens[i+3])
		}
		key, value := tokens[i], tokens[i+2]
		if at, known := indexByKey[key]; known {
			pairs[at].Value = value
			continue
		}
		indexByKey[key] = len(pairs)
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

// legacyTokens splits an environment option like Python's shlex in non-POSIX mode. Quotes are kept, and a quote
// inside a word does not start a new token.
func legacyTokens(s string) ([]string, error) {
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
			word, rest := cutLegacyWord(s)
			tokens = append(tokens, word)
			s = rest
		}
	}
}

// cutLegacyWord splits off the word or symbol at the start of s. A comment does not end a word, which continues
// on the next line.
func cutLegacyWord(s string) (word, rest string) {
	if r, size := utf8.DecodeRuneInString(s); !isLegacyWordChar(r) {
		return s[:size], s[size:]
	}
	var b strings.Builder
	for s != "" {
		switch c := s[0]; {
		case c == '#':
			s = afterLine(s)
		case c == '\'' || c == '"' || isLegacyWordChar(rune(c)):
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

// isLegacyWordChar reports whether r may appear in an unquoted word in Supervisor 4.3. Any other character is a
// separate token.
func isLegacyWordChar(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("_/.+-():", r)
}

// isEnvWordChar is like isLegacyWordChar for Supervisor versions after 4.3, which also accept Latin-1 letters.
func isEnvWordChar(r rune) bool {
	// 0xd7 and 0xf7 are the multiplication and division signs.
	return isLegacyWordChar(r) || 0xc0 <= r && r <= 0xff && r != 0xd7 && r != 0xf7
}
