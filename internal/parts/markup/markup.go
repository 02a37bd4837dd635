// Package markup writes the HTML of the daemon's own pages. html/template would do it as well, but it makes the binary larger and each page slower.
package markup

import (
	"bytes"
	"html"
	"strings"
)

// Page is the text of a page that is being written.
type Page struct{ bytes.Buffer }

// Add writes HTML in which each {} stands for the next of the values. They are shown as they are, whatever is in them: in a text, or in an attribute
// with quotes around it. An address is for the caller to escape, and to begin with something that makes it one of this site.
func (p *Page) Add(text string, values ...string) {
	for _, value := range values {
		before, after, _ := strings.Cut(text, "{}")
		p.WriteString(before)
		p.WriteString(html.EscapeString(value))
		text = after
	}
	p.WriteString(text)
}

// If returns text when it is wanted, "" when not.
func If(wanted bool, text string) string {
	if wanted {
		return text
	}
	return ""
}
