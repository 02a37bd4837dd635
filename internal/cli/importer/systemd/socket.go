package systemd

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// addSocket lets the daemon hold the stream sockets of a socket unit.
func addSocket(p *draft.Program, u *unit) {
	p.Settings = slices.Concat(p.Settings, u.settings)
	all := u.section("Socket")
	name := all.Last("FileDescriptorName")
	name.Keep("sockets")
	prefix := u.expand(name.Or("%n"), name) + "="
	files := false
	for _, s := range all.List("ListenStream") {
		address := u.expand(s.Value, s)
		switch {
		case draft.ConsistsOf(address, draft.Digits):
			address = "tcp://[::]:" + address
		case strings.HasPrefix(address, "/"):
			address = "unix://" + address
			files = true
		case strings.Contains(address, ":") && !draft.Among(address, "@* vsock*"):
			address = "tcp://" + address
		default:
			continue
		}
		p.Extend("sockets", prefix+address, s)
		if u.graph.atBoot[u.name] {
			s.Differ("the program starts with the daemon, not at the first connection")
		} else {
			s.Differ("%s is not enabled, but the daemon holds the socket. A connection starts no program", u.name)
		}
	}
	if p.Has("sockets") {
		p.Copy("socket_backlog", all.Last("Backlog"))
	}
	mode := all.Last("SocketMode")
	owner := all.Last("SocketUser")
	group := all.Last("SocketGroup")
	if !files {
		draft.Settings{mode, owner, group}.Judge(draft.Same, "only a Unix socket has an owner and a mode")
		return
	}
	if s := all.Last("DirectoryMode"); strings.TrimLeft(s.Or(""), "0") == "755" {
		s.Keep("the default")
	} else {
		s.LeaveOut("the daemon creates a missing folder with the mode 0755. Create the folder before it starts")
	}
	p.Set("socket_mode", mode.Or("0666"), mode)
	if owner != nil || group != nil {
		p.Set("socket_owner", strings.TrimSuffix(u.expand(owner.Or("root")+":"+group.Or(""), owner), ":"), owner, group)
	}
}
