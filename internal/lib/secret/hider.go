package secret

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// minValueLength is the minimum length of a masked value. Masking a value such as "1" would garble ordinary text, and
// the places of the masks would reveal the value.
const minValueLength = 4

// minLineLength is the minimum length at which one line of a multi-line secret is masked on its own. Shorter
// lines, such as "}", are too common in ordinary output.
const minLineLength = 8

// Hider masks known secrets in text that another program has written. The zero value masks nothing.
type Hider struct {
	replacer *strings.Replacer
}

// NewHider returns a Hider for values. It ignores the white space around each value, and also masks the longer lines
// of a value on their own, because output is often handled line by line. If a value is a URL, its password is masked on
// its own too. The Hider leaves the given names whole, even if a value occurs in them.
func NewHider(values []String, names ...string) Hider {
	var texts []string
	for _, value := range WithEmbeddedPasswords(values) {
		if text := strings.TrimSpace(value.Reveal()); isMaskable(text) {
			texts = append(texts, text)
		}
		for line := range strings.Lines(value.Reveal()) {
			line = strings.TrimSpace(line)
			if len(line) >= minLineLength && isMaskable(line) {
				texts = append(texts, line)
			}
		}
	}
	if len(texts) == 0 {
		return Hider{}
	}
	kept := map[string]bool{}
	for _, name := range names {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(name, text) }) {
			kept[name] = true
		}
	}
	texts = slices.AppendSeq(texts, maps.Keys(kept))
	// The longest text comes first, so that a secret that begins with another one is masked whole.
	slices.SortFunc(texts, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	var pairs []string
	for _, text := range slices.Compact(texts) {
		if kept[text] {
			pairs = append(pairs, text, text)
		} else {
			pairs = append(pairs, text, maskFor(text))
		}
	}
	return Hider{replacer: strings.NewReplacer(pairs...)}
}

// isMaskable reports whether a value is long enough to be masked, and is not a common setting.
func isMaskable(value string) bool {
	return len(value) >= minValueLength && !isCommonSetting(value)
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
