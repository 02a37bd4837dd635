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
			"sandbox the program: turns on no_new_privileges and, if the daemon may mount, private_tmp, "+
				"and limits writing to directory, state_directory, /tmp and /var/tmp",
			&o.Protect, ini.Bool).openIf(enabled("writable", "readable")),
		newOption("no_new_privileges", "false",
			"prevent the program and its children from gaining privileges through setuid files",
			&o.NoNewPrivileges, ini.Bool).openIf(enabled()),
		newOption("capabilities", "net_bind_service",
			"the only Linux capabilities that the program has, or the word none; the daemon must be root",
			&o.Capabilities, process.ParseCapabilities).
			defaultingTo("the capabilities of the program's user").openIf(fewerCapabilities()),
		newOption("groups", "tty",
			"supplementary groups in addition to those of the program's user; the daemon must be root",
			&o.Groups, parseGroups).withoutDefault().openIf(removed()),
		newOption("writable", "/srv/data,-/srv/new",
			"the only files and folders that the program can write; a path with a leading - may be missing",
			&o.Writable, process.ParsePaths).defaultingTo("no restriction").openIf(narrowed("protect", "readable")),
		newOption("readable", "/srv/web",
			"the only files and folders that the program can read, besides the writable paths, "+
				"its command and the system folders; also restricts writing as writable does",
			&o.Readable, process.ParsePaths).defaultingTo("no restriction").openIf(narrowed()),
		newOption("private_tmp", "false", "give each run an empty /tmp and /var/tmp; the daemon must be root",
			&o.PrivateTmp, ini.Bool).openIf(enabled("writable", "readable")),
		newOption("state_directory", "web",
			"a folder that the daemon creates under /var/lib for the program's user; "+
				"its path is in STATE_DIRECTORY",
			&o.State, process.ParseFolderNames).withoutDefault().openIf(removed()),
		newOption("runtime_directory", "web",
			"a folder that the daemon creates under /run for the program's user and removes after the run; "+
				"its path is in RUNTIME_DIRECTORY",
			&o.Runtime, process.ParseFolderNames).withoutDefault().openIf(removed()),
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
