package config

import (
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/process"
)

// readFastCGISocket reads the socket options of a FastCGI group. It returns an empty Socket if they are
// invalid.
func (s *section) readFastCGISocket() *process.Socket {
	settings := newSocketOptions(-1)
	s.read(append(settings.options(s), newOption("user", "", "", &settings.user, ini.UID)))
	v, ok := s.lookupExpanded("socket")
	if _, given := s.lookup("socket"); !given || ok && v.Text == "" {
		s.fail(fmt.Sprintf(`[%s] section requires a "socket" line`, s.name))
		return &process.Socket{}
	}
	if !ok {
		return &process.Socket{}
	}
	socket, err := settings.parse(v.Text)
	if settings.hasUnixOptions() && !strings.HasPrefix(v.Text, "unix://") {
		err = errUnixOnlyOptions
	}
	if err != nil {
		s.failWith(v.Pos, "socket", fmt.Errorf("%w in [%s] socket", err, s.name))
		return &process.Socket{}
	}
	return &socket
}

// readSockets reads the sockets option, which lists listening sockets that the daemon keeps open for a process.
func (s *section) readSockets(spec *process.Spec) {
	// Without the sockets option, socket_mode and its relatives are ignored in a [program:x], as in Supervisor.
	if _, given := s.lookup("sockets"); !given {
		return
	}
	settings := newSocketOptions(spec.UID)
	s.read(settings.options(s))
	s.socketUsers[spec] = s
	s.read([]option{newOption("sockets", "", "", &spec.Sockets, func(text string) (all []process.Socket, err error) {
		for _, item := range ini.List(text) {
			if item == "" {
				continue
			}
			one, err := settings.parseNamed(item, spec.Program)
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(all, func(o process.Socket) bool { return addressesConflict(o, one) }) {
				return nil, fmt.Errorf("%s is listed twice", one.URL)
			}
			all = append(all, one)
		}
		if settings.hasUnixOptions() && !slices.ContainsFunc(all,
			func(o process.Socket) bool { return o.Network == "unix" }) {
			return nil, errUnixOnlyOptions
		}
		return all, nil
	})})
}

// checkSockets reports programs whose socket addresses conflict. Both programs get the error, because either
// may be wrong.
func (l *loader) checkSockets(groups []Group, invalid groupProblems) {
	if len(l.socketUsers) == 0 {
		return
	}
	type user struct {
		socket process.Socket
		spec   *process.Spec
	}
	// Sockets are indexed by path or port, so that each is compared with only a few others.
	users := map[string][]user{}
	visit := func(spec *process.Spec, socket process.Socket) {
		place := socket.Address
		if socket.Network != "unix" {
			_, place, _ = net.SplitHostPort(place)
		}
		for _, other := range users[place] {
			if other.spec.QualifiedProgram() == spec.QualifiedProgram() || !addressesConflict(other.socket, socket) {
				continue
			}
			for _, pair := range [][2]user{
				{{socket: socket, spec: spec}, other},
				{other, {socket: socket, spec: spec}},
			} {
				own, also := pair[0].spec, pair[1]
				// FastCGI programs are not in this map. They get no error, because Supervisor lets them share a
				// socket.
				if s := l.socketUsers[own]; s != nil {
					v, _ := s.lookup("sockets")
					invalid.add(own.Group, Problem{
						Pos:     v.Pos,
						Section: s.definingSection("sockets", v.Pos),
						Key:     "sockets",
						Text: fmt.Sprintf("%s also uses the socket %s: give each program its own socket",
							also.spec.QualifiedProgram(), also.socket.URL),
					})
				}
			}
		}
		users[place] = append(users[place], user{socket: socket, spec: spec})
	}
	for _, g := range groups {
		for _, spec := range g.Specs {
			if g.Socket != nil {
				visit(spec, *g.Socket)
			}
			for _, socket := range spec.Sockets {
				if !g.hasPlaceholderPort(spec, socket) {
					visit(spec, socket)
				}
			}
		}
	}
}

// hasPlaceholderPort reports whether a socket of a process listens on the port that port=auto has yet to choose.
func (g *Group) hasPlaceholderPort(spec *process.Spec, socket process.Socket) bool {
	t := g.Template(spec.Name)
	return t != nil && t.HasAutoPort && firstPort([]process.Socket{socket}) == assignedPort(spec)
}

// addressesConflict reports whether two sockets cannot be bound at the same time, such as a wildcard address
// and a specific address with the same port.
func addressesConflict(a, b process.Socket) bool {
	if a.Network == "unix" || b.Network == "unix" {
		return a.Network == b.Network && a.Address == b.Address
	}
	hostA, portA, _ := net.SplitHostPort(a.Address)
	hostB, portB, _ := net.SplitHostPort(b.Address)
	return portA == portB && (hostA == hostB || wildcardCovers(hostA, hostB) || wildcardCovers(hostB, hostA) ||
		isLocalhost(hostA) && isLocalhost(hostB))
}

// wildcardCovers reports whether host a is a wildcard address that includes host b.
func wildcardCovers(a, b string) bool {
	return a == "::" || (a == "*" || a == "0.0.0.0") && !strings.Contains(b, ":")
}

func isLocalhost(host string) bool { return host == "localhost" || host == "127.0.0.1" }

// socketOptions holds the settings that apply to all sockets of a section.
type socketOptions struct {
	// user is the UID of the program, or -1 if the program has no user option.
	user  int
	owner process.Owner
	// mode holds the permission bits, or -1 if socket_mode is not set. An unset owner also has IDs of -1.
	mode    int
	backlog int
}

func newSocketOptions(user int) *socketOptions {
	return &socketOptions{user: user, owner: process.Owner{UID: -1, GID: -1}, mode: -1}
}

func (o *socketOptions) options(*section) []option {
	const needs = "sockets socket"
	return []option{
		newOption("socket_backlog", "128",
			"how many connections can wait to be accepted",
			&o.backlog, parseBacklog).defaultingTo("the system's maximum").requiring(needs).open(),
		newOption("socket_owner", "nobody",
			"the owner of Unix sockets, as user or user:group",
			&o.owner, ownerParser("socket_owner")).
			defaultingTo("the program's user").requiring(needs).openIf(removed()),
		newOption("socket_mode", "0700", "the permissions of Unix sockets",
			&o.mode, modeParser("socket_mode")).defaultingTo("0700").requiring(needs).openIf(removed()),
	}
}

var errUnixOnlyOptions = errors.New("socket_owner and socket_mode params should only be used with a Unix domain socket")

// hasUnixOptions reports whether socket_owner or socket_mode is set. Both apply only to Unix sockets.
func (o *socketOptions) hasUnixOptions() bool { return o.owner.UID >= 0 || o.mode >= 0 }

func parseBacklog(s string) (int, error) {
	n, err := ini.Int(s)
	if err == nil && (n < 1 || n > 65535) {
		err = fmt.Errorf("Invalid socket_backlog value %d", n)
	}
	return n, err
}

// parseNamed parses a socket written as "[name=]address". The name defaults to the program name.
func (o *socketOptions) parseNamed(text, program string) (process.Socket, error) {
	name, address, named := strings.Cut(text, "=")
	name = strings.TrimSpace(name)
	if !named || strings.Contains(name, "/") {
		name = program
		address = text
	}
	if name == "" || len(name) > maxSocketName || strings.ContainsFunc(name, func(r rune) bool {
		return r <= ' ' || r == ':' || r > '~'
	}) {
		return process.Socket{},
			fmt.Errorf("%s is not a valid socket name: use 1 to %d ASCII characters, without spaces or colons",
				ini.Repr(name), maxSocketName)
	}
	socket, err := o.parse(strings.TrimSpace(address))
	if err == nil && socket.Network == "unix" && len(socket.Address) > hostport.MaxUnixPath {
		err = fmt.Errorf("the path %s has %d bytes, but the limit for a Unix socket is %d: use a shorter path",
			socket.Address, len(socket.Address),
			hostport.MaxUnixPath)
	}
	socket.Name = name
	return socket, err
}

// maxSocketName is the maximum length of a socket name, the same as in systemd.
const maxSocketName = 255

var tcpSocket = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^tcp://([^\s:]+|\[[^\s\]]+\]):(\d+)$`)
})

// parse parses a socket address of the form unix:///path or tcp://host:port.
func (o *socketOptions) parse(text string) (process.Socket, error) {
	if path, ok := strings.CutPrefix(text, "unix://"); ok {
		return o.newUnixSocket(path)
	}
	m := tcpSocket().FindStringSubmatch(text)
	if m == nil {
		return process.Socket{}, ini.Errorf(ini.KindBadSocket, "Bad socket format %s", text)
	}
	port, err := hostport.ParsePort(m[2])
	if err != nil {
		return process.Socket{}, err
	}
	network := "tcp4"
	if strings.HasPrefix(m[1], "[") {
		network = "tcp"
	}
	address := strings.ToLower(m[1]) + ":" + strconv.Itoa(port)
	return process.Socket{
		URL:     "tcp://" + address,
		Network: network,
		Address: address,
		UID:     -1,
		GID:     -1,
		Backlog: o.backlog,
	}, nil
}

// newUnixSocket returns the settings of a Unix socket at path. Without socket_owner, the program's user owns
// the socket.
func (o *socketOptions) newUnixSocket(path string) (process.Socket, error) {
	if !strings.HasPrefix(path, "/") {
		return process.Socket{}, fmt.Errorf("Unix socket path %s is not an absolute path", path)
	}
	path, err := ini.Normalize(path)
	if err != nil {
		return process.Socket{}, err
	}
	owner, mode := o.owner, o.mode
	if owner.UID < 0 && o.user >= 0 && o.user != os.Getuid() {
		gid, err := ini.GIDOf(o.user)
		if err != nil {
			return process.Socket{}, err
		}
		owner = process.Owner{UID: o.user, GID: gid}
	}
	if mode < 0 {
		mode = 0o700
	}
	return process.Socket{
		URL:     "unix://" + path,
		Network: "unix",
		Address: path,
		Mode:    mode,
		UID:     owner.UID,
		GID:     owner.GID,
		Backlog: o.backlog,
	}, nil
}
