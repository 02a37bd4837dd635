package lint

import (
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// delegatesSubgroup is the first systemd version that supports DelegateSubgroup. Older versions cannot restart
// the daemon while an orphaned program is still running in a cgroup with limits.
const delegatesSubgroup = 254

// checkLeftovers warns about programs that keep running after a daemon crash (leftovers=keep) and would then
// prevent systemd from restarting the daemon.
func checkLeftovers(p *program) {
	leftovers, _ := p.section.source.section("supervisord").option("leftovers")
	if kept, err := config.ParseLeftovers(leftovers.Text); err != nil || kept != config.KeepLeftovers {
		return
	}
	version := p.systemdVersion()
	if version == 0 || version >= delegatesSubgroup {
		return
	}
	for _, key := range []string{"memory_max", "memory_high", "cpu_max", "pids_max"} {
		if _, ok := p.option(key); ok {
			p.warn(key,
				"leftovers=keep is incompatible with %s under systemd %d: after a crash, systemd cannot start the "+
					"daemon while this program runs. Leave out one of them, or use systemd %d or later",
				key, version, delegatesSubgroup)
			return
		}
	}
}

// systemdVersion returns the installed systemd version, or 0. It reads the version from the file name of
// systemd's shared library.
func (m Machine) systemdVersion() int {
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
