package scaffold

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const sqliteMagic = "SQLite format 3\x00"

var (
	envFilePatterns    = []string{".env", ".env.*", ".envrc", "*.env"}
	databaseExtensions = []string{".db", ".sqlite", ".sqlite3"}
	codeExtensions     = []string{".py", ".js", ".mjs", ".cjs", ".ts", ".rb", ".ru", ".php", ".go", ".prisma", ".toml"}
)

// databasePath is a regular expression for the relative path of a database, which may be written as a URL.
const databasePath = `(?:sqlite3?:/{0,3}|file:)?((?:\./)?\w[\w./-]*\.(?:db|sqlite3?))`

var (
	databaseInCode = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`["']` + databasePath + `["'?]`)
	})
	databaseInSettings = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^(?:/|[^#\n]*[ ="'])?` + databasePath + `(?:["'?* \r]|$)`)
	})
	// testPath matches the paths of tests and their data.
	testPath = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(^|/)(tests?|__tests__|spec|testdata|fixtures)/|[._](test|spec)\.(go|[jt]s|rb|py)$`)
	})
)

// survey lists the files of a project that belong only on the user's machine.
type survey struct {
	envFiles, virtualEnvs, databases []string
	// namedDatabases holds the paths that the code or the settings name. A fresh checkout lacks those files.
	namedDatabases []string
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
		case entry.Name() == ".git" || slices.Contains(DependencyFolders, entry.Name()) ||
			strings.HasPrefix(entry.Name(), ".") && strings.HasSuffix(entry.Name(), "cache"):
			return fs.SkipDir
		}
		return nil
	})
	return s
}

func (s *survey) addFile(p *project, name string) {
	switch {
	case isEnvFile(name):
		s.envFiles = append(s.envFiles, name)
		s.addNamedDatabases(p, name, databaseInSettings())
	case slices.Contains([]string{procfileName, ".gitignore", "config/database.yml"}, name):
		s.addNamedDatabases(p, name, databaseInSettings())
	case slices.Contains(codeExtensions, path.Ext(name)):
		if !testPath().MatchString(name) && p.git.FindIgnored(name, false) == "" {
			s.addNamedDatabases(p, name, databaseInCode())
		}
	case isDatabaseName(name) || p.startsWith(name, sqliteMagic):
		s.databases = append(s.databases, name)
	}
}

func (s *survey) addNamedDatabases(p *project, file string, expression *regexp.Regexp) {
	text, _ := p.readHead(file, maxFileBytes) // An unreadable file gives no hints.
	if !strings.Contains(text, ".db") && !strings.Contains(text, ".sqlite") {
		return
	}
	for _, match := range expression.FindAllStringSubmatch(text, -1) {
		name := path.Clean(match[1])
		isModule := strings.HasPrefix(name, "django.") || p.has(name+".[jt]s", strings.ReplaceAll(name, ".", "/")+".py")
		if isModule || !fs.ValidPath(name) || !isDatabaseName(name) || p.isFolder(name) {
			continue
		}
		s.namedDatabases = appendNew(s.namedDatabases, name)
		if p.has("prisma/schema.prisma") { // Before version 7, Prisma's paths are relative to its schema.
			s.namedDatabases = appendNew(s.namedDatabases, "prisma/"+name)
		}
	}
}

// listDatabases returns the databases that the app may write on the hosts.
func (s *survey) listDatabases() []string {
	found := slices.DeleteFunc(slices.Clone(s.databases), func(name string) bool {
		return testPath().MatchString(name) || path.Base(name) == ".coverage"
	})
	all := slices.Clone(found)
	for _, name := range s.namedDatabases {
		// Code often joins a folder and a name, so an existing file shows the whole path.
		if !slices.ContainsFunc(found, func(file string) bool { return strings.HasSuffix("/"+file, "/"+name) }) {
			all = append(all, name)
		}
	}
	return all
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
