package config

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// Release is a program that supervisorctl deploy brings in versions: a section [release:name].
type Release struct {
	Name                 string
	Path                 string   // absolute
	Programs             []string // patterns of processes; nil for the group of the same name
	User                 string   // "" for the user of the daemon
	UID, GID             int      // of User; -1 without
	Prepare, PrepareOnce string   // command lines; "" for none
	PrepareTimeout       int      // seconds
	Keep                 int
	MaxBytes             int64
}

func (r *Release) options(s *section) []option {
	return []option{
		row("path", "/srv/shop", "e.g. needed; the folder with releases/N/ and the link current", &r.Path, s.ownFile),
		row("programs", "shop:*,worker",
			"e.g. patterns of the processes to restart; without it, the group of the same name", &r.Programs,
			someNames),
		row("user", "www-data",
			"e.g. the user that owns the files and runs the commands; without it, the user of the daemon", &r.User,
			r.setUser),
		row("prepare", "./bin/prepare", "e.g. a command that each node runs in the new folder", &r.Prepare,
			process.ParseCommand),
		row("prepare_once", "./bin/migrate",
			"e.g. a command that runs after that, on the first node that has it; nothing undoes it", &r.PrepareOnce,
			process.ParseCommand),
		row("prepare_timeout", "600", "seconds for each of the two commands", &r.PrepareTimeout, parseCount),
		row("keep", "3", "releases that stay on the disk besides the one in use and the one it replaced", &r.Keep,
			between("keep", 0, 1000)),
		row("maxbytes", "10GB", "the largest size of a release, packed or unpacked", &r.MaxBytes,
			atLeast(1<<10, ini.ByteSize)),
	}
}

func (r *Release) setUser(user string) (_ string, err error) {
	r.UID, err = ini.UID(user)
	if err == nil {
		r.GID, err = ini.GIDOf(r.UID)
	}
	return user, err
}

// Restarts reports whether a new release restarts a process. A pattern may fit the name of the process, with its group, or the name of its program.
func (r Release) Restarts(spec *process.Spec) bool {
	if r.Programs == nil {
		return spec.Group == r.Name
	}
	return pattern.List(r.Programs).Has(spec.Group+":"+spec.Name, spec.Namespec().String(), spec.Program)
}

func (l *loader) releases(c *Config) (all []Release) {
	owners := map[string]string{}
	for _, section := range l.named("release:") {
		s := l.section(section)
		r := Release{Name: sectionName(section), UID: -1, GID: -1}
		s.read(r.options(s))
		r.Path = strings.TrimRight(r.Path, "/")
		switch info, err := os.Stat(r.Path); {
		case CheckName(r.Name) != nil:
			s.fail(CheckName(r.Name).Error())
		case r.Path == "":
			s.fail("path is needed in " + section)
		case owners[r.Path] != "":
			s.fail(fmt.Sprintf("%s and %s have the same path: give each its own", owners[r.Path], section))
		case err != nil || !info.IsDir():
			s.warnAt(s.place("path"), "path", r.Path+" is no folder, so deploy will fail: make it")
		}
		if _, given := s.lookup("user"); !given && os.Geteuid() == 0 && c.Supervisord.UID <= 0 {
			s.warnAt(s.pos(), "user",
				"a daemon that runs as root needs it: without it, root runs the commands of each release, and only admins may deploy")
		}
		if !c.restartsAny(r) {
			s.warnAt(s.place("programs"), "programs",
				"no process fits "+cmp.Or(strings.Join(r.Programs, ","), r.Name+":*")+", so deploy restarts nothing")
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
	return c.Supervisord.Fleet || c.Broken != nil // a set may bring it
}
