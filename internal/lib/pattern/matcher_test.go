package pattern

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"regexp/syntax"
	"strings"
	"testing"
	"unicode"
)

// characters has letters whose cases differ in length, and bytes that are not UTF-8.
var characters = []string{
	"a", "b", "A", "k", "K", "\u212a", "s", "S", "\u017f", "é", "É", "о", "О", "\u1c82", "ß", "\u1e9e", "İ", "i",
	"世", "😀", "\ufffd", "\xff", "\xc3", "1", "5", " ", "\n",
}

func pick(random *rand.Rand, list ...string) string { return list[random.IntN(len(list))] }

func randomText(random *rand.Rand, maxLength int) (text string) {
	for range random.IntN(maxLength + 1) {
		text += pick(random, characters...)
	}
	return text
}

func randomExpression(random *rand.Rand, depth int) string {
	if depth == 0 {
		switch random.IntN(12) {
		case 0, 1:
			return pick(random, `.`, `\d`, `\w`, `\S`, `[ab]`, `[^a]`, `[kK]`, `[aé世😀]`, `[a\x{fffd}]`, `\x{d800}`, `[^\s\S]`)
		case 2:
			return pick(random, `^`, `$`, `\b`, `\B`, `(?m:^)`, `(?i)`, `(?-i)`)
		case 3:
			return strings.ToValidUTF8(randomText(random, 50), "")
		}
		return strings.ToValidUTF8(randomText(random, 4), "")
	}
	parts := make([]string, 1+random.IntN(4))
	for i := range parts {
		parts[i] = randomExpression(random, random.IntN(depth))
	}
	return pick(random, "(", "(?:", "(?i:") + strings.Join(parts, pick(random, "", "|")) + ")" +
		pick(random, "", "", "", "", "", "?", "*", "+", "+?", "{2}", "{0,2}", "{2,}")
}

// randomMatch returns a text that is likely to match a simplified expression.
func randomMatch(random *rand.Rand, re *syntax.Regexp) (text string) {
	repeat := func(least, most int) string {
		for range least + random.IntN(most-least+1) {
			for _, sub := range re.Sub {
				text += randomMatch(random, sub)
			}
		}
		return text
	}
	switch re.Op {
	case syntax.OpLiteral:
		for _, r := range re.Rune {
			for re.Flags&syntax.FoldCase != 0 && random.IntN(3) == 0 {
				r = unicode.SimpleFold(r)
			}
			text += strings.ReplaceAll(string(r), "\ufffd", pick(random, "\ufffd", "\xff"))
		}
		return text
	case syntax.OpCharClass:
		if len(re.Rune) > 0 {
			return strings.ReplaceAll(string(re.Rune[random.IntN(len(re.Rune))]), "\ufffd", "\xff")
		}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return pick(random, characters...)
	case syntax.OpAlternate:
		return randomMatch(random, re.Sub[random.IntN(len(re.Sub))])
	case syntax.OpQuest:
		return repeat(0, 1)
	case syntax.OpStar:
		return repeat(0, 2)
	case syntax.OpPlus:
		return repeat(1, 3)
	}
	return repeat(1, 1)
}

// compareWithRegexp checks one random expression. It returns how many lines the sieves have let pass to a match, and how
// many they have rejected.
func compareWithRegexp(t *testing.T, seed uint64) (matched, rejected int) {
	random := rand.New(rand.NewPCG(seed, 0))
	re := regexp.MustCompile(randomExpression(random, 3) + randomExpression(random, random.IntN(2)))
	tree, err := syntax.Parse(re.String(), syntax.Perl)
	if err != nil {
		t.Fatal(err)
	}
	m, tree := NewMatcher(re), tree.Simplify()
	for range 10 {
		match := randomMatch(random, tree)
		for _, line := range []string{match, randomText(random, 3) + match + randomText(random, 3), randomText(random, 9)} {
			want := re.MatchString(line)
			if m.MatchString(line) != want || m.Match([]byte(line)) != want {
				t.Fatalf("seed %d: package regexp returns %v for %q in %q, but the Matcher does not", seed, want, re, line)
			}
			if want && len(m.sieves) > 0 {
				matched++
			} else if !mayMatch(m, line) {
				rejected++
			}
		}
	}
	return matched, rejected
}

func TestMatcherAgreesWithRegexp(t *testing.T) {
	var matched, rejected int
	for seed := range uint64(2000) {
		m, r := compareWithRegexp(t, seed)
		matched, rejected = matched+m, rejected+r
	}
	if matched < 10_000 || rejected < 5000 {
		t.Errorf("the sieves have passed only %d matches, and rejected only %d lines", matched, rejected)
	}
}

func FuzzMatcher(f *testing.F) {
	f.Add(uint64(0))
	f.Fuzz(func(t *testing.T, seed uint64) { compareWithRegexp(t, seed) })
}

const ordinaryLine = `10.0.3.7 - - [05/Jan/2027:10:00:00 +0000] "GET /items/4711 HTTP/1.1" 200 512 "Mozilla/5.0" всё ok`

func TestMatcherRejectsOrdinaryLineWithoutRegexp(t *testing.T) {
	var ids []string
	for i := range 40 {
		ids = append(ids, fmt.Sprint(100_003*(i+7)))
	}
	for expression, maxPasses := range map[string]int{
		`(?i)timeout`:                    1,
		`Timeout|panic`:                  1,
		`(?i)error|warn(ing)?|fatal|oom`: 1,
		`(?i)\b(killed|refused)\b`:       1,
		`" 5\d{2} `:                      1,
		`\d+ error`:                      1,
		`GET.*(slow|failed)`:             1,
		`/items/(12|34)`:                 1,
		`(?i)ошибка|сбой`:                1,
		strings.Join(ids, "|"):           5,
	} {
		m := NewMatcher(regexp.MustCompile(expression))
		if mayMatch(m, ordinaryLine) || len(m.sieves) > maxPasses {
			t.Errorf("%s: %d sieves return %v", expression, len(m.sieves), mayMatch(m, ordinaryLine))
		}
	}
}

func BenchmarkMatcher(b *testing.B) {
	for _, expression := range []string{"Timeout", "(?i)timeout", "Timeout|panic", `\d+ error`} {
		b.Run(expression, func(b *testing.B) {
			m, line := NewMatcher(regexp.MustCompile(expression)), []byte(ordinaryLine)
			for b.Loop() {
				m.Match(line)
			}
		})
	}
}

func TestMatcherSeesThroughColours(t *testing.T) {
	const line = "\x1b[1;31mFAILED\x1b(B\x1b[m:\tcafé"
	for expression, want := range map[string]bool{
		"^FAILED:\tcafé$": true, `(?i)failed:\sCAFÉ`: true, `31mFAILED`: true, "FAILED café": false,
	} {
		m := NewMatcher(regexp.MustCompile(expression))
		if m.Match([]byte(line)) != want || m.MatchString(line) != want {
			t.Errorf("%q: want %v", expression, want)
		}
	}
}
