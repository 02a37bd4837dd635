package staticargs

import (
	"path"
	"slices"
	"strings"
)

// This file says which files a static program never serves. The server enforces that, and the client of a deploy uses it
// to predict what visitors will get.

const (
	appFile = "supvisors.conf"
	// maxAppFileBytes is the size limit of an app file or an overlay.
	maxAppFileBytes = 1 << 20
	// WellKnown is the only name with a leading dot that is served. See RFC 8615.
	WellKnown = ".well-known"
)

// IsDotName reports whether the name of a file or folder begins with a dot, and is not WellKnown.
func IsDotName(name string) bool { return strings.HasPrefix(name, ".") && name != WellKnown }

// IsPrivate reports whether a path with slashes has a dot file, the app file, or a copy such as supvisors.conf.bak.
func IsPrivate(name string) bool {
	for segment := range strings.SplitSeq(name, "/") {
		if IsDotName(segment) || strings.HasPrefix(strings.ToLower(segment), appFile) {
			return true
		}
	}
	return false
}

// IsScript reports whether a file is a PHP script. Builds copy such scripts, with their passwords.
func IsScript(name string) bool { return hasExtension(name, ".php", ".phtml") }

// IsOverlay reports whether a configuration file has a section of an app file. The content decides, because a folder may
// also hold the overlays of other deploys. read returns that content, and an unreadable file counts as an overlay.
func IsOverlay(name string, size int64, read func() ([]byte, error)) bool {
	if !hasExtension(name, ".conf", ".ini") || size > maxAppFileBytes {
		return false
	}
	text, err := read()
	for line := range strings.Lines(string(text)) {
		line = strings.TrimLeft(line, " \t\ufeff")
		if slices.ContainsFunc(appSections, func(start string) bool { return strings.HasPrefix(line, start) }) {
			return true
		}
	}
	return err != nil
}

// appSections holds the beginnings of the section headers of an app file.
var appSections = []string{"[app:", "[program:", "[program-default]", "[eventlistener:", "[template:", "[notify"}

func hasExtension(name string, extensions ...string) bool {
	return slices.Contains(extensions, strings.ToLower(path.Ext(name)))
}
