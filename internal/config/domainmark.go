package config

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// domainMark is an empty section that the daemon appends to its copy of an app's file when it accepts a version with
// domains. A version that a release without the ingress has stored never has the mark. Its domain options were never
// checked or authorized, and stay without effect. The mark is a stored format, and must not change.
const domainMark = "domain-needs-a-newer-supvisors"

const domainMarkText = "\n[" + domainMark + "]\n"

// MarkDomains returns the text of an app's file as the nodes must store it for its domain options to take effect.
// It returns a file without domains unchanged.
func MarkDomains(text []byte) []byte {
	doc, err := ini.ParseStored(AppFile, string(text))
	if err != nil || doc.Has(domainMark) || findDomainLines(doc) == nil {
		return text
	}
	return appendMark(text, domainMarkText)
}

// appendMark appends a section in UTF-8 to a file that has been parsed. It converts a file in UTF-16 first.
func appendMark(text []byte, mark string) []byte {
	if utf8.Valid(text) { // A byte-order mark of UTF-8 stays, because it counts for the checksum.
		return slices.Concat(text, []byte(mark))
	}
	decoded, _ := textfile.Decode(AppFile, string(text))
	return []byte(decoded + mark)
}

// UnmarkDomains undoes MarkDomains, so that users see the file as they wrote it.
func UnmarkDomains(text []byte) []byte { return bytes.TrimSuffix(text, []byte(domainMarkText)) }

// takeDomainMark removes the mark from the loader's document, and records that it was there.
func (l *loader) takeDomainMark() {
	l.hasDomainMark = l.doc.Has(domainMark) && len(l.doc.Keys(domainMark)) == 0
	if l.hasDomainMark {
		l.doc.Remove(domainMark)
	}
}

// clearUnmarkedDomains empties the domain options of a file without the mark.
func (l *loader) clearUnmarkedDomains() {
	if l.hasDomainMark {
		return
	}
	for _, line := range findDomainLines(l.doc) {
		l.doc.Set(line.section, domainKey, ini.Value{Pos: line.Pos})
	}
}
