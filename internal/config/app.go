package config

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
	"github.com/supvisors/supvisors/internal/process"
)

// These folders are in the path of an app.
const (
	AppVersionsFolder = "releases"
	AppSharedFolder   = "shared"
	AppLogsFolder     = "logs"
)

// SharedPlaceholder is the name of the placeholder for the absolute path of an app's AppSharedFolder.
const SharedPlaceholder = "shared"

// maxSharedPaths and maxPatterns limit the options shared, exclude and disposable.
const maxSharedPaths, maxPatterns = 100, 1000

// AppSource locates one version of an app on a node.
type AppSource struct {
	Name    string `json:"name"`
	Version int    `json:"version"`
	// Dir holds the manifest: a copy of AppFile and of the sources of its templates that only the daemon can write.
	Dir string `json:"dir"`
	// DefaultPath is the path of the app if its file names none.
	DefaultPath string `json:"default_path"`
	// IsDraft is true if the version is only examined, so that no process starts from the result.
	IsDraft bool `json:"-"`
	// MayAskFor names the withheld variables for which a draft may have placeholders. An installed version may have any.
	MayAskFor Variables `json:"-"`
	// InheritanceFile is the place of the version's Inheritance. It is empty for a draft that the node has not stored.
	InheritanceFile string `json:"-"`
}

// App is the [app:name] section of the version that a node uses.
type App struct {
	Release
	Version int
	// Folder holds the files of the version. It may not exist yet.
	Folder string
	// OtherSections lists the sections of the app whose nodes option excludes this node.
	OtherSections []string
	// WebPrograms lists the programs that have a domain, including those in OtherSections.
	WebPrograms []WebProgram
	// HasSiteOptions is true if a program on any node uses static or redirect_from.
	HasSiteOptions bool
	// FollowsDataRules is true if the version was deployed under the rules for declared data; see dataMark.
	FollowsDataRules bool
	// Shell makes /bin/sh run the commands of the app, and is the default for its programs.
	Shell bool
	// Environment and EnvFiles apply to all programs and commands of the app. The paths are absolute.
	Environment  []process.EnvVar
	EnvFiles     []process.EnvFile
	Soak         time.Duration
	Exclude      []string
	Gitignore    GitignoreMode
	WrittenFiles WrittenFilesMode
	// Context names a saved login. The daemon never uses it; see MergedApp.
	Context string
	Sticky  StickyMode
	// CopyEvery is the period of the copies of the data on another node, or 0.
	CopyEvery time.Duration
	// Snapshots is the number of successful deploys that keep their snapshots of the data.
	Snapshots int
	// IsSpread is true if a program has several replicas, replicas=all, or its own nodes option.
	IsSpread bool
	// StateDirectories lists the folders of the programs that are data, besides AppSharedFolder. None contains another.
	StateDirectories []StateDirectory
	// NeedsAccount is true for a draft whose AppAccount does not exist yet. UID and GID are then placeholders.
	NeedsAccount bool
	// Users has the IDs of the users of the app and its programs, except root and the daemon's user.
	Users []int
	// PrivateFiles has the absolute paths of the app's file, and of the files that hold its variables.
	PrivateFiles []string
	// Withheld names the variables of the node that the version does not inherit. Granted names those of them that its
	// placeholders get.
	Withheld, Granted Variables
}

// ForProcess returns what the processes and commands of the version need to know about it.
func (a *App) ForProcess() process.App {
	return process.App{Name: a.Name, Version: a.Version, Folder: a.Folder, UID: a.UID, Withheld: a.Withheld}
}

func (a *App) options(*section) []option {
	return slices.Concat([]option{
		newOption("path", "/srv/shop",
			"the folder that holds releases/N/, current, shared/ and logs/",
			&a.Path, parseAppPath).
			defaultingTo("/srv/NAME if the daemon is root, otherwise a folder beside the state folder"),
		manualOption("user", "shop",
			"the user that owns the files and runs the app's commands and programs, "+
				"unless a program sets its own; ignored unless the daemon is root",
			&a.User).defaultingTo("the account sv-NAME, which the daemon creates"),
		manualOption("environment", `A="1",B="2"`,
			"environment variables for all programs and commands of the app",
			&a.Environment).withoutDefault().open(),
		newOption("env_files", "-.env", "files with more environment variables, as in [program:x]",
			&a.EnvFiles, envFilesParser(false)).withoutDefault().open(),
		newOption(shellKey, "false", "run all commands of the app through /bin/sh, unless a program sets shell=false",
			&a.Shell, ini.Bool).open(),
		newOption("soak", "10",
			"seconds for which the new version must run without failure on each node; deploy --soak overrides this",
			&a.Soak, process.ParseSeconds).open(),
		newOption("exclude", "*.pyc,tmp/",
			"up to 1000 patterns, in .gitignore syntax, of files that deploy does not upload",
			&a.Exclude, parsePatterns).withoutDefault().open(),
		newOption("gitignore", "true",
			"whether deploy leaves out the files that Git ignores; if not set, deploy uploads them, but refuses those that static would serve",
			&a.Gitignore, parseGitignoreMode).withoutDefault().open(),
		newOption("disposable", "var/,*.bak",
			"up to 1000 patterns, as in exclude, of files that the app writes "+
				"and that you can afford to lose; ~/ stands for HOME",
			&a.Disposable, parseValidPatterns).withoutDefault().open(),
		newOption(WrittenFilesKey, "refuse",
			"refuse or warn: what a command does if it would leave behind a written file that is no database; "+
				"if not set, a deploy is refused and other commands warn",
			&a.WrittenFiles, parseWrittenFilesMode).withoutDefault().open(),
		newOption("sticky", "auto",
			"whether the app runs only on the node that has its data; with auto, it does if it declares data, "+
				"or has written_files=refuse and writes a file in its HOME",
			&a.Sticky, parseStickyMode),
		newOption("copy_every", "1h", "how often the data of a sticky app is copied to another node; at least 10 s",
			&a.CopyEvery, parseCopyPeriod).withoutDefault(),
		newOption("snapshots", strconv.Itoa(DefaultSnapshots),
			"how many successful deploys of a sticky app keep the data from before prepare and prepare_once; 0 takes none",
			&a.Snapshots, rangeParser("snapshots", 0, MaxSnapshots)),
		manualOption(contextKey, "production",
			"the saved login that supervisorctl uses for the app, unless a flag or SUPVISORS_LOGIN names a server",
			&a.Context).withoutDefault().open(),
	}, a.versionOptions())
}

// GitignoreMode is the value of an app's option gitignore. It says what deploy does with the files that Git ignores.
type GitignoreMode string

// These are the values of the option gitignore.
const (
	GuardIgnored  GitignoreMode = ""
	SkipIgnored   GitignoreMode = "true"
	UploadIgnored GitignoreMode = "false"
)

func parseGitignoreMode(text string) (GitignoreMode, error) {
	skips, err := ini.Bool(text)
	if skips {
		return SkipIgnored, err
	}
	return UploadIgnored, err
}

func parseAppPath(text string) (string, error) {
	folder := filepath.Clean(ini.ExpandUser(text))
	if !filepath.IsAbs(folder) || folder == "/" {
		return "", fmt.Errorf("%s is not the absolute path of a folder for the app: write it as /srv/NAME", ini.Repr(text))
	}
	return folder, nil
}

// splitItems splits a value at commas and line ends, and drops empty items.
func splitItems(text string) []string {
	items := ini.List(strings.ReplaceAll(text, "\n", ","))
	return slices.DeleteFunc(items, func(item string) bool { return item == "" })
}

func parsePatterns(text string) ([]string, error) {
	patterns := splitItems(text)
	if len(patterns) > maxPatterns {
		return nil, fmt.Errorf("there are more than %d patterns: name whole folders", maxPatterns)
	}
	return patterns, nil
}

// parseValidPatterns parses patterns that the daemon matches. Those of exclude matter only to the client.
func parseValidPatterns(text string) ([]string, error) {
	patterns, err := parsePatterns(text)
	if err == nil {
		_, err = gitignore.Parse(patterns)
	}
	return patterns, err
}

// parseShared parses the shared option. The paths are clean, and those of folders end with a slash.
func parseShared(text string) (paths []string, err error) {
	items := splitItems(text)
	if len(items) > maxSharedPaths {
		return nil, fmt.Errorf("there are more than %d paths: share a folder that contains them", maxSharedPaths)
	}
	for _, item := range items {
		name := path.Clean(item)
		switch {
		case !filepath.IsLocal(item) || name == ".":
			return nil, fmt.Errorf("%s is not inside the version's folder: use a relative path such as log/", ini.Repr(item))
		case name == AppFile:
			return nil, fmt.Errorf("%s belongs to each version and cannot be shared: remove it from "+
				"the shared paths", AppFile)
		}
		for _, other := range paths {
			if pathsOverlap(name, path.Clean(other)) {
				return nil, fmt.Errorf("%s and %s overlap: remove one of the two", other, item)
			}
		}
		if strings.HasSuffix(item, "/") {
			name += "/"
		}
		paths = append(paths, name)
	}
	return paths, nil
}

// pathsOverlap reports whether two clean paths are equal, or one lies inside the other.
func pathsOverlap(a, b string) bool {
	if len(a) < len(b) {
		a, b = b, a
	}
	rest, hasPrefix := strings.CutPrefix(a, b)
	return hasPrefix && (rest == "" || rest[0] == '/')
}

// App returns the app with the given name, and whether the node has it.
func (c *Config) App(name string) (App, bool) {
	for _, app := range c.Apps {
		if app.Name == name {
			return app, true
		}
	}
	return App{}, false
}

// AppError returns the errors that make the named app unusable, or nil. Such errors never fail a load.
func (c *Config) AppError(name string) error {
	return c.brokenGroupsError(func(b Broken) bool { return b.App == name })
}

// AppGroups returns the names of an app's groups on this node: that of its programs, and APP.NAME for each of its
// event listeners.
func (c *Config) AppGroups(app string) (names []string) {
	for _, g := range c.Groups {
		if g.App == app {
			names = append(names, g.Name)
		}
	}
	return names
}

func listenerGroupName(app, listener string) string { return app + "." + listener }
