package draft

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// systemPath is the PATH that systemd gives the daemon.
const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// KeepCommandInPath keeps a command findable for process managers that pass on their caller's PATH. If the
// importer's own PATH finds the command outside the system folders, as with nvm or rbenv, the program gets a
// PATH that starts with that folder. A PATH that the program already has is not changed.
func (p *Program) KeepCommandInPath(command string) {
	if _, isSet := p.Getenv("PATH"); isSet || strings.Contains(command, "/") {
		return
	}
	path, err := exec.LookPath(command)
	if err != nil {
		return
	}
	if folder := filepath.Dir(path); !slices.Contains(filepath.SplitList(systemPath), folder) {
		p.SetEnv("PATH", folder+":"+systemPath, nil)
	}
}
