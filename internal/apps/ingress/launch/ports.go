package launch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/config"
)

var schemes = []control.Scheme{control.HTTP, control.HTTPS}

// addressOf returns the configured address of a port, or "" for none.
func addressOf(options config.Ingress, scheme control.Scheme) string {
	if scheme == control.HTTPS {
		return options.HTTPS
	}
	return options.HTTP
}

// A port is a listening TCP socket.
type port struct {
	socket control.Socket
	bound  netip.AddrPort
	// address is the value of the option for which the port was opened. It is empty for an inherited port.
	address string
}

// A portSet holds the open ports.
type portSet map[control.Scheme]*port

// closeExcept closes the ports that are not in kept. They stop listening even if another process still has their
// descriptors.
func (s portSet) closeExcept(kept portSet) {
	for scheme, p := range s {
		if kept[scheme] != p {
			_ = unix.Shutdown(int(p.socket), unix.SHUT_RDWR) // After an error, the port closes with its last descriptor.
			control.CloseSockets(p.socket)
		}
	}
}

// release closes the daemon's descriptors, and leaves the ports to the ingress.
func (s portSet) release() {
	for _, p := range s {
		control.CloseSockets(p.socket)
	}
}

// hasNumberOf reports whether a port in the set has the same number as address.
func (s portSet) hasNumberOf(address string) bool {
	for _, p := range s {
		if p.hasNumberOf(address) {
			return true
		}
	}
	return false
}

// passTo makes an ingress accept connections on exactly these ports.
func (s portSet) passTo(in *instance) error {
	req := control.Request{Op: control.SetPorts}
	var sockets []control.Socket
	for scheme, p := range s {
		req.Schemes = append(req.Schemes, scheme)
		sockets = append(sockets, p.socket)
	}
	return in.call(req, sockets...)
}

// newPort takes ownership of a descriptor, and checks that it is a listening TCP socket.
func newPort(socket control.Socket) (*port, error) {
	p := &port{socket: socket}
	name, _ := unix.Getsockname(int(socket)) // After an error, bound stays invalid.
	switch name := name.(type) {
	case *unix.SockaddrInet4:
		p.bound = netip.AddrPortFrom(netip.AddrFrom4(name.Addr), uint16(name.Port))
	case *unix.SockaddrInet6:
		p.bound = netip.AddrPortFrom(netip.AddrFrom16(name.Addr).Unmap(), uint16(name.Port))
	}
	if !p.isListening() || !p.bound.IsValid() {
		control.CloseSockets(socket)
		return nil, errors.New("cannot use a port for the ingress: the descriptor is not a listening TCP socket")
	}
	return p, nil
}

func (p *port) isListening() bool {
	accepts, err := unix.GetsockoptInt(int(p.socket), unix.SOL_SOCKET, unix.SO_ACCEPTCONN)
	return err == nil && accepts != 0
}

func (p *port) hasNumberOf(address string) bool {
	return strings.HasSuffix(address, ":"+strconv.Itoa(int(p.bound.Port())))
}

// isAt reports whether the port listens at a configured address.
func (p *port) isAt(ctx context.Context, address string) bool {
	if p.address == address {
		return true
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil || !p.hasNumberOf(address) {
		return false
	}
	if host == "" {
		return p.bound.Addr().IsUnspecified()
	}
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // An unknown name matches nothing.
	return slices.ContainsFunc(found, func(ip netip.Addr) bool {
		ip = ip.Unmap().WithZone("")
		return ip == p.bound.Addr() || ip.IsUnspecified() && p.bound.Addr().IsUnspecified()
	})
}

func openPort(ctx context.Context, scheme control.Scheme, address string) (*port, error) {
	var plain net.ListenConfig
	plain.SetMultipathTCP(false)
	ln, err := plain.Listen(ctx, "tcp", address)
	if err != nil {
		return nil, explainPortError(scheme, address, err)
	}
	defer ln.Close()
	socket, err := control.Duplicate(ln.(*net.TCPListener))
	if err != nil {
		return nil, explainPortError(scheme, address, err)
	}
	return newPort(socket)
}

func explainPortError(scheme control.Scheme, address string, err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	}
	remedy := "Set"
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		remedy = "Stop the program that uses it, or set"
	case errors.Is(err, syscall.EACCES):
		remedy = "Run the daemon as root or with CAP_NET_BIND_SERVICE, or set"
	}
	if strings.HasPrefix(address, ":") {
		address = "*" + address
	}
	return fmt.Errorf("cannot open the port %s: %w. %s %s in [ingress] to another address", address, err, remedy, scheme)
}

// tryPorts opens the configured ports and closes them again.
func tryPorts(ctx context.Context, options config.Ingress) error {
	plan := planPorts(ctx, nil, options)
	plan.ports.closeExcept(nil)
	if problem := plan.problem(); problem != "" {
		return errors.New(problem)
	}
	return nil
}

// A portPlan is the result of opening the configured ports beside those that are open already.
type portPlan struct {
	// ports has the ports to serve. Where a new address has failed, it has the previous port.
	ports    portSet
	failures map[control.Scheme]error
	// isBlocked is set if an address can be opened only after a previous port with its number has been closed.
	isBlocked bool
}

func planPorts(ctx context.Context, previous portSet, options config.Ingress) portPlan {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	plan := portPlan{ports: portSet{}, failures: map[control.Scheme]error{}}
	obsolete := portSet{}
	for scheme, p := range previous {
		if !p.isListening() {
			continue
		}
		if address := addressOf(options, scheme); address != "" && p.isAt(ctx, address) {
			p.address = address
			plan.ports[scheme] = p
		} else {
			obsolete[scheme] = p
		}
	}
	for _, scheme := range schemes {
		address := addressOf(options, scheme)
		if address == "" || plan.ports[scheme] != nil {
			continue
		}
		p, err := openPort(ctx, scheme, address)
		switch {
		case err == nil:
			p.address = address
			plan.ports[scheme] = p
		case errors.Is(err, syscall.EADDRINUSE) && obsolete.hasNumberOf(address):
			plan.isBlocked = true
		default:
			plan.failures[scheme] = err
			if obsolete[scheme] != nil {
				plan.ports[scheme] = obsolete[scheme]
			}
		}
	}
	return plan
}

// problem describes all failures in one line.
func (p portPlan) problem() string {
	var texts []string
	for _, scheme := range schemes {
		if err := p.failures[scheme]; err != nil {
			texts = append(texts, err.Error())
		}
	}
	return strings.Join(texts, "; ")
}

// failsChange reports whether an address that differs between the two sections has failed.
func (p portPlan) failsChange(from, to config.Ingress) bool {
	for scheme := range p.failures {
		if addressOf(from, scheme) != addressOf(to, scheme) {
			return true
		}
	}
	return false
}
