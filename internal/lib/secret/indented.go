package secret

import (
	"regexp"
	"strings"
	"sync"
)

// indentedOption matches a line break, literal or escaped as \n, followed by the start of a configuration
// option. A colon without a space counts only after "environment" and "password", because arguments such as
// app:main look the same.
var indentedOption = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)(?:\n|\\n)[ \t]*(?:[a-z_]+[ \t]*(?:=|: )|(?:environment|password)[ \t]*:)`)
})

// RedactIndented masks the rest of text after the first continuation line that looks like an option. A line such as
// environment=… that is indented by mistake becomes a part of the value above it, so any configured value may
// end with secrets. The text is such a value, or a message that quotes one.
func RedactIndented(text string) string {
	if !strings.ContainsAny(text, "\n\\") {
		return text
	}
	match := indentedOption().FindStringIndex(text)
	if match == nil {
		return text
	}
	return text[:match[1]] + Mask
}
