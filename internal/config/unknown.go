package config

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// warnAboutUnknown warns about unknown sections and options. Supervisor ignores them silently, which hides
// typos.
func (l *loader) warnAboutUnknown() {
	if l.doc.Has("include") {
		l.visited["include"] = true
	}
	for _, name := range l.doc.Sections() {
		// The options of these two sections configure Python plugins and are not validated.
		if name == "rpcinterface:supervisor" || name == "ctlplugin:supvisors" {
			continue
		}
		switch known := l.visited[name]; {
		case (strings.HasPrefix(name, "rpcinterface:") || strings.HasPrefix(name, "ctlplugin:")) && !known:
			l.warn(Problem{
				Pos:     l.doc.Header(name),
				Section: name,
				Kind:    ini.KindUnknownExtension,
				Text:    "this extension is unknown, so it is ignored",
			})
			continue
		case (name == "device" || name == "agent") && !known:
			l.warn(Problem{
				Pos:     l.doc.Header(name),
				Section: name,
				Text:    "no [rest] section has " + name + " in its apis: the section has no effect",
			})
			continue
		case SectionKind(name) == appKind && !known:
			l.warn(Problem{Pos: l.doc.Header(name), Section: name, Text: misplacedAppText})
			continue
		case !known:
			l.warn(Problem{
				Pos:     l.doc.Header(name),
				Section: name,
				Kind:    ini.KindUnknownSection,
				Text:    "unknown section",
			})
			continue
		}
		for _, key := range l.doc.Keys(name) {
			v, _ := l.doc.Lookup(name, key)
			if !IsOption(name, key) && !isFromDefaultSection(l.doc, key, v.Pos) {
				l.warn(Problem{
					Pos:     v.Pos,
					Section: name,
					Key:     key,
					Kind:    ini.KindUnknownOption,
					Text:    "unknown option",
				})
			}
		}
	}
}
