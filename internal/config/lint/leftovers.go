package lint

import (
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// delegatesSubgroup is the first version of systemd with DelegateSubgroup. Older ones cannot start the daemon while a program that it has left lives in a
// cgroup with limits.
const delegatesSubgroup = 254

// checkKept looks for programs that may run on after a crash of the daemon, and then keep systemd from starting the next one.
func checkKept(p *program) {
	leftovers, _ := p.section.source.section("supervisord").option("leftovers")
	if kept, err := config.ParseLeftovers(leftovers.Text); err != nil || kept != config.KeepLeftovers {
		return
	}
	version := p.systemd()
	if version == 0 || version >= delegatesSubgroup {
		return
	}
	for _, key := range []string{"memory_max", "memory_high", "cpu_max", "pids_max"} {
		if _, ok := p.option(key); ok {
			p.warn(key,
				"leftovers=keep does not go with %s under systemd %d: after a crash, systemd cannot start the daemon while this program runs. "+
					"Leave out one of them, or use systemd %d or later", key, version, delegatesSubgroup)
			return
		}
	}
}

// systemd returns the version that is installed, 0 for none. Its library has it in the name.
func (m Machine) systemd() int {
	for _, pattern := range []string{"usr/lib/systemd/", "usr/lib64/systemd/", "usr/lib/*/systemd/"} {
		found, _ := fs.Glob(m.Files, pattern+"libsystemd-shared-*.so")
		for _, file := range found {
			text := strings.TrimPrefix(path.Base(file), "libsystemd-shared-")
			digits := len(text) - len(strings.TrimLeft(text, "0123456789"))
			if n, err := strconv.Atoi(text[:digits]); err == nil {
				return n
			}
		}
	}
	return 0
}
