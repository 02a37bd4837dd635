// Package peercred tells which user of this machine is at the other end of a connection. The kernel knows it, whatever a request says.
//
// A user is only told when it is certain: the other end is a socket in the same network namespace, some process has it open at this
// moment, and its owner has a number here. All else is an error.
package peercred

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// Listener returns a listener whose connections remember their user, so that it is looked up once for each, and at all for those of a
// Unix socket. It must be wrapped around the listener of the system itself.
func Listener(ln net.Listener) net.Listener { return listener{ln} }

type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return conn{
		Conn:  c,
		local: &address{Addr: c.LocalAddr(), conn: c, user: sync.OnceValues(func() (int, error) { return userOf(c) })},
	}, nil
}

// conn has the user in its local address: that is what net/http tells handlers of a connection, whatever is wrapped around it.
type conn struct {
	net.Conn
	local *address
}

func (c conn) LocalAddr() net.Addr { return c.local }

type address struct {
	net.Addr
	conn net.Conn
	user func() (int, error)
}

var errUnknown = errors.New("the server cannot identify the user at the other end")

// User returns the user that opened the connection of a request. Without a Listener, the user is known only for TCP.
func User(r *http.Request) (int, error) {
	switch local := r.Context().Value(http.LocalAddrContextKey).(type) {
	case *address:
		return local.user()
	case *net.TCPAddr:
		remote, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			return 0, errUnknown
		}
		return owner(remote, local.AddrPort())
	}
	return 0, errUnknown
}

// Process returns the process that has opened the connection of a request; 0 unless that came by the Unix socket of a Listener.
func Process(r *http.Request) int {
	local, ours := r.Context().Value(http.LocalAddrContextKey).(*address)
	if !ours {
		return 0
	}
	if u, ok := local.conn.(*net.UnixConn); ok {
		if cred, err := credentials(u); err == nil {
			return int(cred.Pid)
		}
	}
	return 0
}

func userOf(c net.Conn) (int, error) {
	if remote, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		return owner(remote.AddrPort(), c.LocalAddr().(*net.TCPAddr).AddrPort())
	}
	u, ok := c.(*net.UnixConn)
	if !ok {
		return 0, errUnknown
	}
	cred, err := credentials(u)
	if err != nil {
		return 0, fmt.Errorf("user of a connection: %w", err)
	}
	return known(cred.Uid)
}

// credentials returns what the kernel knows of the other end.
func credentials(u *net.UnixConn) (cred *unix.Ucred, err error) {
	raw, err := u.SyscallConn()
	if err != nil {
		return nil, err
	}
	if failed := raw.Control(func(fd uintptr) {
		cred, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	}); failed != nil {
		err = failed
	}
	return cred, err
}

// owner returns the user whose socket is at remote and connected to local.
func owner(remote, local netip.AddrPort) (int, error) {
	remote = netip.AddrPortFrom(remote.Addr().Unmap(), remote.Port())
	local = netip.AddrPortFrom(local.Addr().Unmap(), local.Port())
	uid, err := askKernel(remote, local)
	if err != nil {
		var other error // a kernel without the module, a unit that may not use netlink
		uid, other = readProc(remote, local)
		if other != nil {
			return 0, fmt.Errorf("user of the connection from %s: %w; %w", remote, err, other)
		}
	}
	return known(uid)
}

// nobody stands for all users who have no number in the user namespace of this process, and for the one who is called so.
const nobody = 65534

func known(uid uint32) (int, error) {
	if uid == nobody && !allMapped() {
		return 0, errors.New("the user of the connection is not one of this container")
	}
	return int(uid), nil
}

// allMapped reports whether every user has a number here: then nobody is himself.
var allMapped = sync.OnceValue(func() bool {
	data, err := os.ReadFile("/proc/self/uid_map")
	return err == nil && strings.Join(strings.Fields(string(data)), " ") == "0 0 4294967295"
})
