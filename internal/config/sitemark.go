package config

import (
	"bytes"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// siteOptions lists the options that take effect only in an app file with siteMark.
var siteOptions = []string{staticKey, redirectFromKey, fallbackKey}

// siteMark is the name of a section that the daemon appends to an app file that uses siteOptions. A version that a
// release without those options has stored lacks it; see domainMark. The mark is a stored format, and must not change.
const siteMark = "program:static-and-redirect_from-need-a-newer-supvisors"

const siteMarkText = "\n[" + siteMark + "]\nreplicas=upgrade-this-node\n"

// MarkAppFile returns the text of an app's file as the nodes must store it for all its options to take effect.
func MarkAppFile(text []byte) []byte {
	text = MarkDomains(markData(text))
	if use, isMarked := FindSiteOption(text); use.Option == "" || isMarked {
		return text
	}
	return appendMark(text, siteMarkText)
}

// UnmarkAppFile undoes MarkAppFile, so that users see the file as they wrote it.
func UnmarkAppFile(text []byte) []byte {
	return WithoutDataMark(UnmarkDomains(bytes.TrimSuffix(text, []byte(siteMarkText))))
}

// An OptionUse is an option with its place in a file.
type OptionUse struct {
	Option string
	Pos    ini.Position
}

// FindSiteOption returns the first use of static, redirect_from or fallback in an app's file, or the zero value.
// isMarked reports whether these options take effect.
func FindSiteOption(text []byte) (use OptionUse, isMarked bool) {
	doc, err := ini.ParseStored(AppFile, string(text))
	if err != nil {
		return use, false
	}
	return findSiteOption(doc), doc.Has(siteMark)
}

func findSiteOption(doc *ini.Document) OptionUse {
	for _, key := range siteOptions {
		for _, section := range doc.Sections() {
			if v, _, _ := Lookup(doc, section, key); v.Text != "" && SectionKind(section) == Programs.String() {
				return OptionUse{Option: key, Pos: v.Pos}
			}
		}
	}
	return OptionUse{}
}

// takeSiteMark removes the mark from the loader's document, and records that it was there.
func (l *loader) takeSiteMark() {
	l.hasSiteMark = l.doc.Has(siteMark)
	if l.hasSiteMark {
		l.doc.Remove(siteMark)
	}
}

// clearUnmarkedRedirects empties the options redirect_from of a file without the mark.
func (l *loader) clearUnmarkedRedirects() {
	for _, section := range l.sectionsWithPrefix(Programs.String() + ":") {
		if v, _, isSet := Lookup(l.doc, section, redirectFromKey); isSet && !l.hasSiteMark {
			l.doc.Set(section, redirectFromKey, ini.Value{Pos: v.Pos})
		}
	}
}

// findSiteOptionObstacle says why siteOptions have no effect in the section, or returns "".
func (s *section) findSiteOptionObstacle() string {
	switch {
	case s.scope == nil || SectionKind(s.name) != Programs.String():
		return "it has an effect only in a [program:x] of an app: move it there, or remove it"
	case !s.scope.HasSiteOptions:
		return "it has no effect, because this version was deployed through a release of supvisors that does not " +
			"know this option: deploy the app again"
	}
	return ""
}

// hasSiteOption reports whether the section sets or inherits one of siteOptions.
func (s *section) hasSiteOption(key string) bool {
	v, _ := s.lookup(key)
	return v.Text != "" && !isFromDefaultSection(s.doc, key, v.Pos)
}
