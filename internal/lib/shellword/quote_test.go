package shellword

import "testing"

func TestQuote(t *testing.T) {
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
		if got := Quote(word); got != want {
			t.Errorf("Quote(%q) = %s, want %s", word, got, want)
		}
	}
}
