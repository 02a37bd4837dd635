package secret

import (
	"cmp"
	"slices"
	"strings"
)

// minLineLength is the minimum length at which one line of a multi-line secret is masked on its own. Shorter
// lines, such as "}", are too common in ordinary output.
const minLineLength = 8

// Hider masks known secrets in text that another program has written. The zero value masks nothing.
type Hider struct {
	replacer *strings.Replacer
}

// NewHider returns a Hider for values. It ignores the white space around each value, and also masks the longer lines
// of a value on their own, because output is often handled line by line.
func NewHider(values []String) Hider {
	var texts []string
	for _, value := range values {
		if text := strings.TrimSpace(value.Reveal()); text != "" {
			texts = append(texts, text)
		}
		for line := range strings.Lines(value.Reveal()) {
			line = strings.TrimSpace(line)
			if len(line) >= minLineLength {
				texts = append(texts, line)
			}
		}
	}
	if len(texts) == 0 {
		return Hider{}
	}
	// The longest text comes first, so that a secret that begins with another one is masked whole.
	slices.SortFunc(texts, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	var pairs []string
	for _, text := range slices.Compact(texts) {
		pairs = append(pairs, text, Mask)
	}
	return Hider{replacer: strings.NewReplacer(pairs...)}
}

// IsZero reports whether h masks nothing.
func (h Hider) IsZero() bool { return h.replacer == nil }

// Hide returns text with [Mask] in place of each secret.
func (h Hider) Hide(text string) string {
	if h.IsZero() {
		return text
	}
	return h.replacer.Replace(text)
}
