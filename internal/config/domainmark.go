package config

import (
	"bytes"
	"slices"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// domainMark is an empty section that the daemon appends to its copy of an app's file when it accepts a version with
// domains. Releases without the ingress ignore the domain option, but refuse an app with an unknown section. So:
//
//   - A version that such a release has deployed never has the mark. Its domain options were never checked or
//     authorized, and stay without effect.
//   - Such a release never runs a version with the mark, even if it joins later or becomes the Master.
//
// Unlike a field of the roll-out, the mark cannot be dropped by an older daemon, because a checksum covers the file.
// Its name is what users read in the error of such a daemon. It is a stored format, and must not change.
const domainMark = "domain-needs-a-newer-supvisors"

const domainMarkText = "\n[" + domainMark + "]\n"

// MarkDomains returns the text of an app's file as the nodes must store it for its domain options to take effect.
// It returns a file without domains unchanged.
func MarkDomains(text []byte) []byte {
	doc, err := ini.Parse(AppFile, string(text))
	if err != nil || doc.Has(domainMark) || findDomainLines(doc) == nil {
		return text
	}
	return slices.Concat(text, []byte(domainMarkText))
}

// UnmarkDomains undoes MarkDomains, so that users see the file as they wrote it.
func UnmarkDomains(text []byte) []byte { return bytes.TrimSuffix(text, []byte(domainMarkText)) }

// FindMarkedDomain returns the position of the first domain option that takes effect in the stored file of an app,
// and whether there is one.
func FindMarkedDomain(text []byte) (pos ini.Position, ok bool) {
	doc, err := ini.Parse(AppFile, string(text))
	if err != nil || !doc.Has(domainMark) {
		return pos, false
	}
	lines := findDomainLines(doc)
	if lines == nil {
		return pos, false
	}
	return lines[0].Pos, true
}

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
