package config

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
)

const (
	// AppFile is the name of the configuration file at the top of an app's folder.
	AppFile = "supvisors.conf"
	// MaxAppFileBytes limits the size of AppFile.
	MaxAppFileBytes = 1 << 20

	maxAppSections = 200
	appKind        = "app"
	// misplacedAppText is the message for an [app:x] outside an app file.
	misplacedAppText = "this section has an effect only in the file " + AppFile + " of an app: " +
		"put it there, beside the code, and run supervisorctl deploy in that folder"
)

// appKinds lists the kinds of sections that an app file may have besides [app:x].
var appKinds = []string{"program", ProgramDefault, "eventlistener", "template", "notify"}

// AppHeader holds the facts of an app file that are the same on every host.
type AppHeader struct {
	Name         string
	Exclude      []string
	Disposable   []string
	WrittenFiles WrittenFilesMode
	Gitignore    GitignoreMode
	Soak         time.Duration
	HasSoak      bool // HasSoak is false if Soak is the default.
	MaxBytes     int64
	// TemplateSources lists the templates among the app's files, as sorted, clean, relative paths with slashes.
	TemplateSources []string
	Site            SiteFiles
	// ExcludeWarnings describes the doubtful patterns in Exclude.
	ExcludeWarnings []Problem
}

// ReadAppHeader checks the structure of an app file and returns its header. path is used only in errors, which are
// of the type *Error.
func ReadAppHeader(path string, text []byte) (AppHeader, error) {
	return readAppHeader(path, text, ini.Parse)
}

// ReadStoredAppHeader is like ReadAppHeader, for the file of a version that a daemon has accepted.
func ReadStoredAppHeader(text []byte) (AppHeader, error) {
	return readAppHeader(AppFile, text, ini.ParseStored)
}

// A parseFunc is ini.Parse or ini.ParseStored.
type parseFunc func(name, text string) (*ini.Document, error)

func readAppHeader(path string, text []byte, parse parseFunc) (AppHeader, error) {
	l := &loader{path: path}
	l.reset()
	header := l.parseAppFile(text, parse)
	if l.problems != nil {
		return AppHeader{}, &Error{Problems: l.problems, Document: l.doc}
	}
	header.ExcludeWarnings = FindDoubtfulExcludes(l.doc, header.Name)
	return header, nil
}

// ReadAppShared returns the shared option of an app file, whatever its nodes option says. It returns nil if the option is
// invalid or has placeholders.
func ReadAppShared(text []byte) []string {
	l := &loader{path: AppFile}
	l.reset()
	header := l.parseAppFile(text, ini.ParseStored)
	if l.problems != nil {
		return nil
	}
	var app App
	s := l.section(appKind + ":" + header.Name)
	s.vars = nil
	s.read(slices.DeleteFunc(app.options(s), func(o option) bool { return o.name != "shared" }))
	return app.Shared
}

// parseAppFile sets the loader's document to all sections of an app file, whatever their nodes options say.
func (l *loader) parseAppFile(text []byte, parse parseFunc) AppHeader {
	rejectFile := func(format string, args ...any) AppHeader {
		l.fail(Problem{Pos: ini.Position{File: l.path}, Text: fmt.Sprintf(format, args...)})
		return AppHeader{}
	}
	if len(text) > MaxAppFileBytes {
		return rejectFile("the file is larger than %d MB: split the app", MaxAppFileBytes>>20)
	}
	doc, err := parse(l.path, string(text))
	if err != nil {
		l.problems = fileProblems(l.path, err)
		return AppHeader{}
	}
	l.doc = doc
	l.takeDomainMark()
	l.takeSiteMark()
	apps := l.sectionsWithPrefix(appKind + ":")
	switch {
	case len(doc.Sections()) > maxAppSections:
		return rejectFile("the file has more than %d sections: split the app", maxAppSections)
	case len(apps) == 0:
		return rejectFile("the file has no section [app:NAME]: add one with the name of the app")
	}
	l.checkAppSections(apps[0])
	l.checkRepeatedSections(text)
	l.checkAppMigrations(apps[0])

	s := l.section(apps[0])
	if err := CheckName(sectionName(s.name)); err != nil {
		s.failWith(s.pos(), "", err)
	}
	var app App
	s.vars = nil
	s.read(slices.DeleteFunc(app.options(s), func(o option) bool {
		return !slices.Contains([]string{"exclude", "disposable", WrittenFilesKey, "gitignore", "soak", "maxbytes"}, o.name)
	}))
	_, hasSoak := s.lookup("soak")
	return AppHeader{
		Name:            sectionName(s.name),
		Exclude:         app.Exclude,
		Disposable:      app.Disposable,
		WrittenFiles:    app.WrittenFiles,
		Gitignore:       app.Gitignore,
		Soak:            app.Soak,
		HasSoak:         hasSoak,
		MaxBytes:        app.MaxBytes,
		TemplateSources: l.listTemplateSources(),
		Site:            l.listSiteFiles(),
	}
}

// checkAppSections rejects the sections that an app file cannot have.
func (l *loader) checkAppSections(app string) {
	sections := l.doc.Sections()
	if l.doc.Header("DEFAULT") != (ini.Position{}) {
		sections = append(sections, "DEFAULT")
	}
	for _, section := range sections {
		reject := func(text string) { l.fail(Problem{Pos: l.doc.Header(section), Section: section, Text: text}) }
		switch kind, name := SectionKind(section), sectionName(section); {
		case section == app:
		case section == ProgramDefault:
			if _, isLimited := l.doc.Lookup(section, ini.NodesKey); isLimited {
				reject("the defaults of an app apply on all nodes: move nodes to the programs, or to [" + app + "]")
			}
		case kind == appKind:
			reject("the file already has [" + app + "]: give each app its own folder")
		case kind == ProgramDefault || !slices.Contains(appKinds, kind):
			reject("an app cannot have this section: it may have " + strings.Join(appKinds, ", "))
		case CheckName(strings.ReplaceAll(name, ".", "-")) != nil: // The name becomes a part of file names.
			reject("the section needs a name of up to 64 letters, digits, _, - and dots, which begins with neither - nor a dot")
		}
	}
}

// checkRepeatedSections rejects a section that has several headers, of which one has a nodes option. A program of an
// app has one definition, so that its replicas are alike on all nodes.
func (l *loader) checkRepeatedSections(text []byte) {
	limited := map[string]int{}
	files := ini.Loader{Draft: ini.Draft{l.path: text}, IsStored: true, Admits: func(section string, _ ini.Value) bool {
		limited[section]++
		return false
	}}
	unlimited, _ := files.LoadFiles([]string{l.path}) // The text has already been parsed.
	for _, section := range l.doc.Sections() {
		if limited[section] > 1 || limited[section] == 1 && unlimited.Has(section) {
			l.fail(l.section(section).problemAt(ini.NodesKey,
				"an app cannot repeat a section for different nodes: give each of the sections its own name"))
		}
	}
}

func (l *loader) listTemplateSources() (sources []string) {
	for _, section := range l.sectionsWithPrefix("template:") {
		if source := l.section(section).bundledSource(); source != "" {
			sources = append(sources, source)
		}
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}

// bundledSource returns the source of a template as a path in the app's folder, or "" if it is a file of the host.
func (s *section) bundledSource() string {
	v, _ := s.lookup("source")
	if v.Text == "" || path.IsAbs(v.Text) && !strings.Contains(v.Text, "%(here)") {
		return ""
	}
	source := path.Clean(strings.TrimPrefix(v.Text, "%(here)s/"))
	if !filepath.IsLocal(source) || source == "." || strings.Contains(source, "%") {
		s.failAt(v.Pos, "source", "it must be a file inside the app's folder, without placeholders, or an absolute path")
		return ""
	}
	return source
}

// AppManifest holds AppFile and the TemplateSources of one version of an app, by their paths in the app's folder.
type AppManifest map[string][]byte

// ReadAppManifest reads the manifest in a folder that only the daemon can write.
func ReadAppManifest(dir string) (AppManifest, error) {
	text, err := os.ReadFile(filepath.Join(dir, AppFile))
	if err != nil {
		return nil, err
	}
	header, err := ReadStoredAppHeader(text)
	if err != nil {
		return nil, err
	}
	manifest := AppManifest{AppFile: text}
	for _, source := range header.TemplateSources {
		manifest[source], err = os.ReadFile(filepath.Join(dir, source))
		if err != nil {
			return nil, err
		}
	}
	return manifest, nil
}
