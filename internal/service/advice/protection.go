package advice

import (
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// checkProtection warns of options that keep the program from starting on this machine.
func checkProtection(p *program) {
	for _, option := range []string{"protect", "capabilities", "groups", "writable", "readable", "private_tmp"} {
		v, _ := p.option(option)
		if on, err := ini.Bool(v.Text); v.Text == "" || err == nil && !on && (option == "protect" || option == "private_tmp") {
			continue
		}
		if why := p.system().Refusal(option); why != "" {
			p.warn(option, "the program cannot start: %s", why)
		}
	}
	private := p.is("private_tmp", true) || p.is("protect", true) && p.system().Mounts
	if v, _ := p.option("directory"); private && belowTmp(v.Text) {
		p.warn("directory", "the program has a /tmp and /var/tmp of its own, in which %s is missing: move it elsewhere", v.Text)
	}
	for _, option := range []string{"writable", "readable"} {
		v, _ := p.option(option)
		paths, _ := process.ParsePaths(v.Text) // the load has reported the error
		for _, path := range paths {
			if path[0] == '-' {
				continue
			}
			if _, err := fs.Stat(p.Files, filepath.Clean("."+path)); err != nil || private && belowTmp(path) {
				p.warn(option, "the program will not find %s, so it cannot start: make it outside a private /tmp, or write -%[1]s", path)
			}
		}
	}
}

func belowTmp(path string) bool {
	path = filepath.Clean(path)
	return strings.HasPrefix(path, "/tmp/") || strings.HasPrefix(path, "/var/tmp/")
}

// system returns what the daemon may do once it has become its user.
func (s *source) system() sandbox.System {
	system := sandbox.ThisSystem()
	if user, _ := s.section("supervisord").option("user"); user.Text != "" {
		if daemon := findAccount(user.Text); daemon != nil && daemon.uid != 0 {
			system.Root, system.Mounts = false, false
		}
	}
	return system
}
