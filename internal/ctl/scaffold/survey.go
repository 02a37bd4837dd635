package scaffold

import (
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const prismaSchema = "prisma/schema.prisma"

const sqliteMagic = "SQLite format 3\x00"

var (
	envFilePatterns    = []string{".env", ".env.*", ".envrc", "*.env"}
	sourceExtensions   = []string{".php", ".py", ".js", ".mjs", ".ts", ".rb", ".go"}
	databaseExtensions = []string{".db", ".sqlite", ".sqlite3"}
)

// databasePath is a regular expression for the relative path of a database, which may be written as a URL.
const databasePath = `(?:sqlite3?:/{0,3}|file:)?((?:\./)?\w[\w./-]*\.(?:db|sqlite3?))`

var (
	databaseInSettings = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^(?:/|[^#\n]*[ ="'])?` + databasePath + `(?:["'?* \r]|$)`)
	})
	sqliteInCode = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`["']sqlite:|(import |:)sqlite3?\b|\.(db|sqlite3?)["'?]`)
	})
	// testPath matches the paths of tests and their data.
	testPath = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(^|/)_*(tests?|tst|spec|testdata|fixtures)_*/|[._](test|spec)\.(go|[jt]s|rb|py)$`)
	})
)

// survey lists the files of a project, and those that belong only on the user's machine.
type survey struct {
	// files omits dependencies and caches.
	files                            []string
	envFiles, virtualEnvs, databases []string
	// namedDatabases holds the paths that a framework's settings give in full. A fresh checkout lacks those files.
	namedDatabases []string
	// usesSQLite is true if the app seems to open a database, wherever that may lie.
	usesSQLite bool
}

func surveyFiles(p *project) *survey {
	s := new(survey)
	// The callback skips unreadable folders, which a deploy cannot upload either.
	_ = fs.WalkDir(p.files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case !entry.IsDir():
			s.addFile(p, name)
		case p.isFile(name + "/pyvenv.cfg"):
			s.virtualEnvs = append(s.virtualEnvs, name)
			return fs.SkipDir
		case entry.Name() == ".git" || slices.Contains(DependencyFolders, entry.Name()) || isToolCache(entry.Name()):
			return fs.SkipDir
		}
		return nil
	})
	return s
}

// findBelow returns the files below a folder whose base names match a pattern. It skips dependencies and what Git ignores.
func (p *project) findBelow(folder, pattern string) (names []string) {
	if target, err := fs.ReadLink(p.files, folder); err == nil { // The survey follows no links.
		folder = path.Join(path.Dir(folder), filepath.ToSlash(target))
	}
	for _, name := range p.survey.files {
		matches, _ := path.Match(pattern, path.Base(name)) // An invalid pattern matches nothing.
		if matches && (folder == "." || strings.HasPrefix(name, folder+"/")) && p.git.FindIgnored(name, false) == "" {
			names = append(names, name)
		}
	}
	return names
}

func (s *survey) addFile(p *project, name string) {
	s.files = append(s.files, name)
	switch {
	case isEnvFile(name):
		s.envFiles = append(s.envFiles, name)
		s.addNamedDatabases(p, name)
	case slices.Contains([]string{procfileName, ".gitignore", "config/database.yml", prismaSchema}, name):
		s.addNamedDatabases(p, name)
	case slices.Contains(sourceExtensions, path.Ext(name)):
		if !s.usesSQLite && !testPath().MatchString(name) {
			text, _ := p.readHead(name, maxFileBytes) // An unreadable file gives no hints.
			s.usesSQLite = sqliteInCode().MatchString(text)
		}
	case isDatabaseName(name) || p.startsWith(name, sqliteMagic):
		s.databases = append(s.databases, name)
		s.usesSQLite = s.usesSQLite || !testPath().MatchString(name) && path.Base(name) != ".coverage"
	}
}

// addNamedDatabases reads a file with settings. Source code is of no use, because it often joins a folder and a name.
func (s *survey) addNamedDatabases(p *project, file string) {
	text, _ := p.readHead(file, maxFileBytes) // An unreadable file gives no hints.
	if file == "config/database.yml" {        // The hosts do not use Rails' other environments.
		text = regexp.MustCompile(`(?m)^(development|test):.*(\n([ #\r].*)?)*`).ReplaceAllString(text, "")
	}
	for _, match := range databaseInSettings().FindAllStringSubmatch(text, -1) {
		name := path.Clean(match[1])
		isModule := strings.HasPrefix(name, "django.") || p.has(name+".[jt]s", strings.ReplaceAll(name, ".", "/")+".py")
		isInAnyFolder := file == ".gitignore" && !strings.Contains(match[0], "/")
		if isModule || isInAnyFolder || !fs.ValidPath(name) || !isDatabaseName(name) || p.isFolder(name) {
			continue
		}
		s.usesSQLite = true
		switch {
		case strings.Contains(match[0], "file:") && p.isFile(prismaSchema):
			// Before version 7, Prisma's schema has the URL, whose path is relative to the schema.
			if p.mentions(`^\s*url\s*=`, prismaSchema) {
				name = path.Join(path.Dir(prismaSchema), name)
			}
			s.namedDatabases = appendNew(s.namedDatabases, name)
		case file == "config/database.yml", isEnvFile(file) && !slices.Contains(p.git.Tracked, name):
			s.namedDatabases = appendNew(s.namedDatabases, name)
		}
	}
}

func isEnvFile(name string) bool {
	return slices.ContainsFunc(envFilePatterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, path.Base(name)) // The patterns are valid.
		return matches
	})
}

func isDatabaseName(name string) bool {
	isThumbnailCache := strings.Contains(strings.ToLower(path.Base(name)), "thumbs")
	return slices.Contains(databaseExtensions, path.Ext(name)) && !isThumbnailCache
}
