package manual

import (
	"regexp"
	"strings"
	"testing"
)

var (
	unclear = regexp.MustCompile(`(?i)\b(who|whoever|that\s+of|but\s+for|nobody|somebody|anybody|likewise)\b`)
	// permitted matches "who" after the noun that it refers to, and the Unix user nobody.
	permitted = regexp.MustCompile(
		`(?i)\b(user|admin|operator|reader|developer|client|caller|attacker)s?\s+who\b|(\buser[ =]|owner=|chown=|` +
			"`)nobody\\b")
)

// unclearWords returns the words of a text that hide the actor or the object of a sentence.
func unclearWords(text string) []string {
	return unclear.FindAllString(permitted.ReplaceAllString(text, "_"), -1)
}

// TestWording checks that the README and the manual avoid words that hide the actor or the object of a
// sentence.
func TestWording(t *testing.T) {
	for path, page := range manual(t) {
		for paragraph := range strings.SplitSeq(page, "\n\n") {
			if found := unclearWords(paragraph); found != nil {
				t.Errorf("%s: use plain words for %q in\n%s", path, found, paragraph)
			}
		}
	}
}

func TestUnclearWords(t *testing.T) {
	for text, want := range map[string]int{
		"Who has no login gets 401.":                   1,
		"The port is that\nof the node, but for TLS.":  2,
		"Nobody waits, and likewise somebody else.":    3,
		"A user who waits sees whose turn it is.":      0,
		"Write user=nobody, or an owner `nobody:adm`.": 0,
	} {
		if found := unclearWords(text); len(found) != want {
			t.Errorf("%q: found %q, want %d", text, found, want)
		}
	}
}
