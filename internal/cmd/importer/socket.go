package importer

import (
	"slices"
	"strings"
)

// addSocket lets the daemon hold the stream sockets of a socket unit.
func (p *program) addSocket(u *unit) {
	p.settings = slices.Concat(p.settings, u.settings)
	all := u.section("Socket")
	prefix, files := "", false
	if name := all.last("FileDescriptorName"); name.or("") != "" {
		prefix = u.expand(name.value, name) + "="
		name.keep("sockets")
	}
	for _, s := range all.list("ListenStream") {
		address := u.expand(s.value, s)
		switch {
		case consistsOf(address, digits):
			address = "tcp://[::]:" + address
		case strings.HasPrefix(address, "/"):
			address, files = "unix://"+address, true
		case strings.Contains(address, ":") && !among(address, "@* vsock*"):
			address = "tcp://" + address
		default:
			continue
		}
		p.extend("sockets", prefix+address, s)
		s.differ("the program starts with the daemon, not at the first connection")
	}
	if p.has("sockets") {
		p.copy("socket_backlog", all.last("Backlog"))
	}
	mode, owner, group := all.last("SocketMode"), all.last("SocketUser"), all.last("SocketGroup")
	if !files {
		settings{mode, owner, group}.judge(same, "only a Unix socket has an owner and a mode")
		return
	}
	p.set("socket_mode", mode.or("0666"), mode)
	if owner != nil || group != nil {
		p.set("socket_owner", strings.TrimSuffix(u.expand(owner.or("root")+":"+group.or(""), owner), ":"), owner, group)
	}
}
