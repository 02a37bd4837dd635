package config

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

const defaultMaxBytes = "10GB"

// Release is a [release:name] section. It describes an application whose versions "supervisorctl deploy"
// installs.
type Release struct {
	Name string
	// Path is the absolute path of the directory that holds the installed versions.
	Path string
	// Programs holds patterns of the processes to restart. Nil selects the group with the release's name.
	Programs []string
	// User owns the files and runs the commands. If it is empty, the daemon's user is used.
	User string
	// UID and GID are the numeric IDs of User, or -1 if User is empty.
	UID, GID int
	// Prepare and PrepareOnce are optional commands that run in a new version, on every node and on one node.
	Prepare, PrepareOnce string
	// After is an optional command that one node runs when a version is in use on all nodes.
	After string
	// Shared lists the relative paths that outlive versions. The path of a folder ends with a slash.
	Shared []string
	// Disposable has valid patterns, in the syntax of .gitignore, of the written files that may be lost.
	Disposable []string
	// PrepareTimeout limits each of the three commands, in seconds.
	PrepareTimeout int
	Keep           int
	MaxBytes       int64
}

func (r *Release) options(s *section) []option {
	return append([]option{
		newOption("path", "/srv/shop",
			"the folder that holds the versions in releases/N/ and the symbolic link named current",
			&r.Path, s.resolvePath).required(),
		newOption("programs", "shop:*,worker",
			"name patterns of the processes that a deploy restarts",
			&r.Programs, parseNonEmptyNames).defaultingTo("the group with the name of this section"),
		newOption("user", "www-data",
			"the user that owns the files and runs the deploy commands",
			&r.User, r.setUser).defaultingTo("the daemon's user"),
		newOption("disposable", "var/,*.bak",
			"up to 1000 patterns, in .gitignore syntax, of written files that are deleted with their version; "+
				"other written files move to unshared/",
			&r.Disposable, parseValidPatterns).withoutDefault(),
	}, r.versionOptions()...)
}

// versionOptions returns the options that releases and apps have in common.
func (r *Release) versionOptions() []option {
	return []option{
		newOption("prepare", "./bin/prepare",
			"a command that each node runs in the folder of the new version before switching to it",
			&r.Prepare, process.ParseCommand).withoutDefault().open(),
		newOption("prepare_once", "./bin/migrate",
			"a command, such as a database migration, that one node runs after prepare; "+
				"a rollback does not undo it",
			&r.PrepareOnce, process.ParseCommand).withoutDefault().open(),
		newOption("after", "./bin/announce",
			"a command that one node runs once all nodes use the version; "+
				"if it fails, the version stays in use and the deploy exits with 1",
			&r.After, process.ParseCommand).withoutDefault().open(),
		newOption("prepare_timeout", "600",
			"the timeout in seconds for each of prepare, prepare_once and after",
			&r.PrepareTimeout, timespec.WithUnits(parseCount)).open(),
		newOption("shared", "log/,.env",
			"up to 100 files and folders that persist across versions; "+
				"a folder ends with /, and each node has its own copy",
			&r.Shared, parseShared).withoutDefault().open(),
		newOption("keep", "3", "how many versions stay on disk in addition to the current and the previous version",
			&r.Keep, rangeParser("keep", 0, 1000)).open(),
		newOption("maxbytes", defaultMaxBytes, "the maximum size of a version, packed or unpacked",
			&r.MaxBytes, minSizeParser(1<<10, ini.ByteSize)).openIf(lowered(ini.ByteSize, defaultMaxBytes)),
	}
}

func (r *Release) setUser(user string) (_ string, err error) {
	r.UID, err = ini.UID(user)
	if err == nil {
		r.GID, err = ini.GIDOf(r.UID)
	}
	return user, err
}

// Restarts reports whether deploying the release restarts the process. A pattern may match the group-qualified
// process name or the program name.
func (r Release) Restarts(spec *process.Spec) bool {
	if r.Programs == nil {
		return spec.Group == r.Name
	}
	return pattern.List(r.Programs).Has(spec.Group+":"+spec.Name, spec.Namespec().String(), spec.Program)
}

func (l *loader) readReleases(c *Config) (all []Release) {
	owners := map[string]string{}
	for _, section := range l.sectionsWithPrefix("release:") {
		s := l.section(section)
		r := Release{Name: sectionName(section), UID: -1, GID: -1}
		s.read(r.options(s))
		r.Path = strings.TrimRight(r.Path, "/")
		switch info, err := os.Stat(r.Path); {
		case CheckName(r.Name) != nil:
			s.fail(CheckName(r.Name).Error())
		case r.Path == "":
			s.fail("path is required in " + section)
		case owners[r.Path] != "":
			s.fail(fmt.Sprintf("%s and %s have the same path: give each its own", owners[r.Path], section))
		case err != nil || !info.IsDir():
			s.warnAt(s.optionPos("path"), "path", r.Path+" is not a folder, so deploy will fail: create the folder")
		}
		if _, given := s.lookup("user"); !given && c.RunsAsRoot() {
			s.warnAt(s.pos(), "user",
				"set this option, because the daemon runs as root: "+
					"otherwise root runs the commands of each release, and only admins may deploy")
		}
		if !c.restartsAny(r) {
			s.warnAt(s.optionPos("programs"), "programs",
				"no process matches "+cmp.Or(strings.Join(r.Programs, ","), r.Name+":*")+", so deploy restarts nothing")
		}
		for _, p := range findPathMistakes(l.doc, section, "shared", sharedList) {
			l.warn(p)
		}
		owners[r.Path] = section
		all = append(all, r)
	}
	return all
}

func (c *Config) restartsAny(r Release) bool {
	for _, g := range c.Groups {
		for _, spec := range g.Specs {
			if r.Restarts(spec) {
				return true
			}
		}
	}
	// A configuration set or a broken group may contain a matching process.
	return c.Supervisord.Fleet || c.Broken != nil
}
