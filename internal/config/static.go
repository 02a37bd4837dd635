package config

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

const (
	staticKey   = "static"
	fallbackKey = "fallback"
)

// staticOptions returns the options of a program that serves a folder. The server runs with the rights that a command
// would have, so operators may change them.
func (p *programSpec) staticOptions(s *section) []option {
	return []option{
		newOption(staticKey, "dist/",
			"in an app, a folder that the program serves over HTTP, in place of command; "+
				"port then defaults to auto, and ready_check to a connection to that port",
			&p.Static.Folder, s.parseStaticFolder).withoutDefault().open(),
		newOption(fallbackKey, "index.html",
			"with static, the page in that folder for paths without a file, as a single-page app needs it",
			&p.Static.Fallback, parseFallback).withoutDefault().open(),
	}
}

func (s *section) parseStaticFolder(text string) (string, error) {
	folder := filepath.Clean(s.resolveInApp(text))
	if s.scope == nil || strings.HasPrefix(folder+"/", s.scope.App.Folder+"/") ||
		strings.HasPrefix(folder+"/", s.scope.SharedFolder+"/") {
		return folder, nil
	}
	return "", fmt.Errorf("%s is outside the app: name a folder of the version, such as dist/, "+
		"or a folder that the option shared lists", ini.Repr(text))
}

func parseFallback(text string) (string, error) {
	name := path.Clean(strings.TrimPrefix(text, "/"))
	if !filepath.IsLocal(name) || name == "." {
		return "", fmt.Errorf("%s is not a file in the folder of static: write a name such as index.html", ini.Repr(text))
	}
	return name, nil
}

// readStaticOptions fills p.Static. Where the options have no effect, they are not parsed, because Supervisor
// accepts any value, and a stored version may have one.
func (s section) readStaticOptions(p *programSpec) {
	s.appendsLocation = false
	s.ignoresEmpty = true
	obstacle := s.findSiteOptionObstacle()
	if !s.hasSiteOption(staticKey) {
		const text = "it has no effect without static: add that option, or remove fallback"
		switch pos, isOwn := s.ownOptionPos(fallbackKey); {
		case isOwn && obstacle == "":
			s.failAt(pos, fallbackKey, text)
		case isOwn:
			s.warnAt(pos, fallbackKey, text)
		}
		return
	}
	pos := s.optionPos(staticKey)
	if obstacle != "" && (s.text("command") != "" || s.name == ProgramDefault) {
		s.warnAt(pos, staticKey, obstacle)
		return
	}
	p.isStatic = true
	switch {
	case obstacle != "":
		s.failAt(pos, staticKey, obstacle)
	case s.text("command") != "":
		s.failAt(pos, staticKey, fmt.Sprintf("static conflicts with command at %s, because a program either serves "+
			"a folder or runs a command: remove one of the two, or give each its own program", s.optionPos("command")))
	case s.isScheduled():
		s.failAt(pos, staticKey, "a job does not serve requests between its runs: remove static or schedule")
	case s.text("sockets") != "":
		s.failAt(pos, staticKey, "a static program opens its own port: remove sockets")
	default:
		s.read(p.staticOptions(&s))
		if v, isExpanded := s.lookupExpanded(staticKey); isExpanded && strings.TrimSpace(v.Text) == "" {
			s.failAt(pos, staticKey, "the value is empty once it is expanded: name a folder, such as dist/")
		}
	}
}
