package config

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// unknown warns of sections and options that do not exist. Supervisor ignores them without a word, spelling mistakes too.
func (l *loader) unknown() {
	if l.doc.Has("include") {
		l.known["include"] = true
	}
	for _, name := range l.doc.Sections() {
		if name == "rpcinterface:supervisor" || name == "ctlplugin:supvisors" { // their options are not ours to judge
			continue
		}
		switch known := l.known[name]; {
		case (strings.HasPrefix(name, "rpcinterface:") || strings.HasPrefix(name, "ctlplugin:")) && !known:
			l.warn(Problem{
				Pos:     l.doc.Header(name),
				Section: name,
				Kind:    ini.KindUnknownExtension,
				Text:    "this extension is not known and ignored",
			})
			continue
		case (name == "device" || name == "agent") && !known:
			l.warn(Problem{
				Pos:     l.doc.Header(name),
				Section: name,
				Text:    "no [rest] section has " + name + " in its apis: the section has no effect",
			})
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
			if !IsOption(name, key) && !fromDefault(l.doc, key, v.Pos) {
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
