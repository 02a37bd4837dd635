package config

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// sandboxOptions returns the options that restrict the privileges and file access of a program.
func (p *programSpec) sandboxOptions() []option {
	o := &p.Protection
	return []option{
		newOption("protect", "false",
			"no_new_privileges, private_tmp if the daemon may mount, and writable with directory, state_directory, /tmp and /var/tmp",
			&o.Protect, ini.Bool).openIf(enabled("writable", "readable")),
		newOption("no_new_privileges", "false", "setuid files give no rights to the program and its children",
			&o.NoNewPrivileges, ini.Bool).openIf(enabled()),
		newOption("capabilities", "net_bind_service",
			"e.g. the only Linux capabilities of the program, or none; the daemon must be root",
			&o.Capabilities, process.ParseCapabilities).openIf(fewerCapabilities()),
		newOption("groups", "tty", "e.g. more groups than those of user; the daemon must be root",
			&o.Groups, parseGroups).openIf(removed()),
		newOption("writable", "/srv/data,-/srv/new",
			"e.g. the only files and folders that the program can write; one with a - before it may be missing",
			&o.Writable, process.ParsePaths).openIf(narrowed("protect", "readable")),
		newOption("readable", "/srv/web",
			"e.g. the only files and folders that it can open, beside writable, its command and the system",
			&o.Readable, process.ParsePaths).openIf(narrowed()),
		newOption("private_tmp", "false", "give each run an empty /tmp and /var/tmp; the daemon must be root",
			&o.PrivateTmp, ini.Bool).openIf(enabled("writable", "readable")),
		newOption("state_directory", "web",
			"e.g. a folder below /var/lib that belongs to user; STATE_DIRECTORY names it",
			&o.State, process.ParseFolderNames).openIf(removed()),
		newOption("runtime_directory", "web",
			"e.g. the same below /run, removed after the run; RUNTIME_DIRECTORY names it",
			&o.Runtime, process.ParseFolderNames).openIf(removed()),
	}
}

func parseGroups(text string) (gids []int, err error) {
	for name := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		gid, err := ini.GID(name)
		if err != nil {
			return nil, err
		}
		gids = append(gids, gid)
	}
	return gids, nil
}

// warnAboutProtect warns about options that are set to false although protect=true implies them.
func (s *section) warnAboutProtect(p process.Protection) {
	for _, o := range []struct {
		key string
		set bool
	}{{key: "no_new_privileges", set: p.NoNewPrivileges}, {key: "private_tmp", set: p.PrivateTmp}} {
		if v, given := s.lookup(o.key); given && !o.set {
			s.warnAt(v.Pos, o.key,
				"it has no effect, because protect includes it: leave protect out, and set the options that you want")
		}
	}
}
