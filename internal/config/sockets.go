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
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/process"
)

// fastCGISocket reads the socket options of a FastCGI group. The result is empty when they are wrong.
func (s *section) fastCGISocket() *process.Socket {
	how := newSocketOptions(-1)
	s.read(append(how.options(s), row("user", "", "", &how.user, ini.UID)))
	v, ok := s.expanded("socket")
	if _, given := s.lookup("socket"); !given || ok && v.Text == "" {
		s.fail(fmt.Sprintf(`[%s] section requires a "socket" line`, s.name))
		return &process.Socket{}
	}
	if !ok {
		return &process.Socket{}
	}
	socket, err := how.parse(v.Text)
	if how.forFile() && !strings.HasPrefix(v.Text, "unix://") {
		err = errForFile
	}
	if err != nil {
		s.failWith(v.Pos, "socket", fmt.Errorf("%w in [%s] socket", err, s.name))
		return &process.Socket{}
	}
	return &socket
}

// sockets reads the sockets that the daemon holds for a process.
func (s *section) sockets(spec *process.Spec) {
	if _, given := s.lookup("sockets"); !given { // Supervisor does not read the other options in a [program:x]
		return
	}
	how := newSocketOptions(spec.UID)
	s.read(how.options(s))
	s.listens[spec] = s
	s.read([]option{row("sockets", "", "", &spec.Sockets, func(text string) (all []process.Socket, err error) {
		for _, item := range ini.List(text) {
			if item == "" {
				continue
			}
			one, err := how.parseNamed(item, spec.Program)
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(all, func(o process.Socket) bool { return sameAddress(o, one) }) {
				return nil, fmt.Errorf("%s is there twice", one.URL)
			}
			all = append(all, one)
		}
		if how.forFile() && !slices.ContainsFunc(all, func(o process.Socket) bool { return o.Network == "unix" }) {
			return nil, errForFile
		}
		return all, nil
	})})
}

// checkSockets reports programs that use the same address. Each of them has the mistake, as either can be the wrong one.
func (l *loader) checkSockets(groups []Group, wrong mistakes) {
	if len(l.listens) == 0 {
		return
	}
	type user struct {
		socket process.Socket
		spec   *process.Spec
	}
	users := map[string][]user{} // by path or port, of which only few can be the same
	visit := func(spec *process.Spec, socket process.Socket) {
		place := socket.Address
		if socket.Network != "unix" {
			_, place, _ = net.SplitHostPort(place)
		}
		for _, other := range users[place] {
			if other.spec.Program == spec.Program || !sameAddress(other.socket, socket) {
				continue
			}
			for _, pair := range [][2]user{
				{{socket: socket, spec: spec}, other},
				{other, {socket: socket, spec: spec}},
			} {
				own, also := pair[0].spec, pair[1]
				if s := l.listens[own]; s != nil { // else it is a FastCGI program, which Supervisor lets share
					v, _ := s.lookup("sockets")
					wrong.add(own.Group, Problem{
						Pos:     v.Pos,
						Section: s.in("sockets", v.Pos),
						Key:     "sockets",
						Text:    fmt.Sprintf("%s has the socket %s, too", also.spec.Program, also.socket.URL),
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
				visit(spec, socket)
			}
		}
	}
}

// sameAddress reports whether the system refuses to open two sockets at once, such as one for all addresses of the host and one for a single address.
func sameAddress(a, b process.Socket) bool {
	if a.Network == "unix" || b.Network == "unix" {
		return a.Network == b.Network && a.Address == b.Address
	}
	hostA, portA, _ := net.SplitHostPort(a.Address)
	hostB, portB, _ := net.SplitHostPort(b.Address)
	return portA == portB && (hostA == hostB || covers(hostA, hostB) || covers(hostB, hostA) ||
		loopback(hostA) && loopback(hostB))
}

// covers reports whether a stands for all addresses, among them b.
func covers(a, b string) bool {
	return a == "::" || (a == "*" || a == "0.0.0.0") && !strings.Contains(b, ":")
}

func loopback(host string) bool { return host == "localhost" || host == "127.0.0.1" }

// socketOptions are what a section says of its sockets beside their addresses.
type socketOptions struct {
	user    int // of the program, -1 when it has none
	owner   process.Owner
	mode    int // -1 when it is not given, like the owner
	backlog int
}

func newSocketOptions(user int) *socketOptions {
	return &socketOptions{user: user, owner: process.Owner{UID: -1, GID: -1}, mode: -1}
}

func (o *socketOptions) options(*section) []option {
	const needs = "sockets socket"
	return []option{
		row("socket_backlog", "128", "e.g. how many connections can wait; without it, what the system allows",
			&o.backlog, parseBacklog).needing(needs),
		row("socket_owner", "nobody",
			"e.g. the owner of Unix sockets, user or user:group; without it, the user of the program", &o.owner,
			parseOwner("socket_owner")).needing(needs),
		row("socket_mode", "0700", "e.g. the permissions of Unix sockets; without it, 0700", &o.mode,
			parseMode("socket_mode")).needing(needs),
	}
}

var errForFile = errors.New("socket_owner and socket_mode params should only be used with a Unix domain socket")

// forFile reports whether there are options that only a Unix socket can have.
func (o *socketOptions) forFile() bool { return o.owner.UID >= 0 || o.mode >= 0 }

func parseBacklog(s string) (int, error) {
	n, err := ini.Int(s)
	if err == nil && (n < 1 || n > 65535) {
		err = fmt.Errorf("Invalid socket_backlog value %d", n)
	}
	return n, err
}

// parseNamed reads an address, with the name of the socket and = before it if it has another one than its program.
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
			fmt.Errorf("%s is no name for a socket: it has 1 to %d ASCII characters, without blanks and colons",
				ini.Repr(name), maxSocketName)
	}
	socket, err := o.parse(strings.TrimSpace(address))
	if err == nil && socket.Network == "unix" && len(socket.Address) > listener.MaxUnixPath {
		err = fmt.Errorf("the path %s has %d bytes, and the system takes %d", socket.Address, len(socket.Address),
			listener.MaxUnixPath)
	}
	socket.Name = name
	return socket, err
}

// maxSocketName is the longest name that systemd takes.
const maxSocketName = 255

var tcpSocket = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^tcp://([^\s:]+|\[[^\s\]]+\]):(\d+)$`)
})

// parse reads unix:///path or tcp://host:port.
func (o *socketOptions) parse(text string) (process.Socket, error) {
	if path, ok := strings.CutPrefix(text, "unix://"); ok {
		return o.unix(path)
	}
	m := tcpSocket().FindStringSubmatch(text)
	if m == nil {
		return process.Socket{}, ini.Errorf(ini.KindBadSocket, "Bad socket format %s", text)
	}
	port, err := listener.ParsePort(m[2])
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

// unix gives the socket to the user of the program when no owner is named.
func (o *socketOptions) unix(path string) (process.Socket, error) {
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
