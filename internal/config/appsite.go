package config

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// SiteFiles says which files of an app's folder its static programs serve. The paths are clean, have slashes, and are
// relative to that folder. Paths whose placeholders only a node can expand are omitted.
type SiteFiles struct {
	// Folders holds the values of the option static.
	Folders []string
	// Private holds the paths that env_files and secret_env name.
	Private []string
}

func (l *loader) listSiteFiles() (files SiteFiles) {
	for _, name := range l.doc.Sections() {
		s := l.section(name)
		if v, _ := s.lookup(staticKey); SectionKind(name) == Programs.String() && s.hasSiteOption(staticKey) {
			files.Folders = appendUploadedPath(files.Folders, strings.ReplaceAll(v.Text, "%(program_name)s", sectionName(name)))
		}
		for _, key := range []string{"env_files", "envfiles", "secret_env"} {
			v, _ := s.lookup(key)
			isSeparator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",:", r) }
			for _, word := range strings.FieldsFunc(v.Text, isSeparator) {
				files.Private = appendUploadedPath(files.Private, strings.TrimPrefix(word, "-"))
			}
		}
	}
	return files
}

// appendUploadedPath appends the path in the upload that an unexpanded value names, if there is one. The first deploy
// fills a shared path from the same path of the upload.
func appendUploadedPath(paths []string, text string) []string {
	name := path.Clean(strings.NewReplacer("%(here)s", ".", "%(shared)s/", "./").Replace(text))
	if !filepath.IsLocal(name) || strings.Contains(name, "%") || slices.Contains(paths, name) {
		return paths
	}
	return append(paths, name)
}
