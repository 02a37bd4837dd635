package console

import "testing"

func TestQuoteWord(t *testing.T) {
	for word, want := range map[string]string{
		"shop:web_0":  "shop:web_0",
		"./bin/café":  "./bin/café",
		"":            "''",
		"shop:*":      "'shop:*'",
		"my app":      "'my app'",
		"a\tb":        "'a\tb'",
		"~/$HOME":     "'~/$HOME'",
		"ann's files": `'ann'\''s files'`,
	} {
		if got := QuoteWord(word); got != want {
			t.Errorf("QuoteWord(%q) = %s, want %s", word, got, want)
		}
	}
}
