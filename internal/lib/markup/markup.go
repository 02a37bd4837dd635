package markup

import (
	"bytes"
	"html"
	"strings"
)

// Page is a buffer in which an HTML page is built.
type Page struct{ bytes.Buffer }

// Add appends the HTML text, replacing each {} with the next value. Values are HTML-escaped, so they are safe
// in text and in quoted attributes. The caller must URL-escape links and ensure that they point to this site.
func (p *Page) Add(text string, values ...string) {
	for _, value := range values {
		before, after, _ := strings.Cut(text, "{}")
		p.WriteString(before)
		p.WriteString(html.EscapeString(value))
		text = after
	}
	p.WriteString(text)
}

// If returns text if wanted is true, and "" otherwise.
func If(wanted bool, text string) string {
	if wanted {
		return text
	}
	return ""
}
