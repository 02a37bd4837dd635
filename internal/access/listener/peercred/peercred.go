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

	"github.com/supvisors/supvisors/internal/lib/posix"
)

// Listener wraps ln so that each connection looks up its user at most once. [User] needs this wrapper for Unix
// sockets. ln must be the operating system's listener, not another wrapper.
func Listener(ln net.Listener) net.Listener { return listener{Listener: ln} }

type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return conn{
		Conn: c,
		local: &address{
			Addr: c.LocalAddr(),
			conn: c,
			user: sync.OnceValues(func() (int, error) { return lookUpUser(c) }),
		},
	}, nil
}

// A conn carries the peer's user in its local address. net/http passes the local address to handlers, however
// many wrappers surround the connection.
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

var errUnknown = errors.New("the server cannot identify the user at the other end of the connection")

// User returns the UID of the user who opened the request's connection. Without [Listener], it works only for
// TCP.
func User(r *http.Request) (int, error) {
	switch local := r.Context().Value(http.LocalAddrContextKey).(type) {
	case *address:
		return local.user()
	case *net.TCPAddr:
		remote, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			return 0, errUnknown
		}
		return lookUpTCPOwner(remote, local.AddrPort())
	}
	return 0, errUnknown
}

// Process returns the PID of the process that opened the request's connection. It returns 0 unless the request
// arrived on a Unix socket that is wrapped by [Listener].
func Process(r *http.Request) int {
	local, ours := r.Context().Value(http.LocalAddrContextKey).(*address)
	if !ours {
		return 0
	}
	if u, ok := local.conn.(*net.UnixConn); ok {
		if cred, err := peerCredentials(u); err == nil {
			return int(cred.Pid)
		}
	}
	return 0
}

func lookUpUser(c net.Conn) (int, error) {
	if remote, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		return lookUpTCPOwner(remote.AddrPort(), c.LocalAddr().(*net.TCPAddr).AddrPort())
	}
	u, ok := c.(*net.UnixConn)
	if !ok {
		return 0, errUnknown
	}
	cred, err := peerCredentials(u)
	if err != nil {
		return 0, fmt.Errorf("cannot identify the user of a connection: %w", err)
	}
	return validateUID(cred.Uid)
}

// peerCredentials returns the PID, UID and GID of the peer of a Unix socket, from SO_PEERCRED.
func peerCredentials(u *net.UnixConn) (cred *unix.Ucred, err error) {
	err = posix.WithDescriptor(u, func(fd int) (err error) {
		cred, err = unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
		return err
	})
	return cred, err
}

// lookUpTCPOwner returns the UID that owns the client's socket, which is bound to remote and connected to
// local.
func lookUpTCPOwner(remote, local netip.AddrPort) (int, error) {
	remote = netip.AddrPortFrom(remote.Addr().Unmap(), remote.Port())
	local = netip.AddrPortFrom(local.Addr().Unmap(), local.Port())
	uid, err := querySockDiag(remote, local)
	if err != nil {
		// Fall back to /proc, because the kernel may lack sock_diag, or a systemd unit may forbid netlink.
		var other error
		uid, other = readProc(remote, local)
		if other != nil {
			return 0, fmt.Errorf("cannot identify the user of the connection from %s: %w; %w", remote, err, other)
		}
	}
	return validateUID(uid)
}

// overflowUID is the UID that the kernel reports for users who are not mapped into this process's user
// namespace. It is also the UID of the account "nobody".
const overflowUID = 65534

func validateUID(uid uint32) (int, error) {
	if uid == overflowUID && !areAllUIDsMapped() {
		return 0, errors.New("the user of the connection is not mapped into this user namespace")
	}
	return int(uid), nil
}

// areAllUIDsMapped reports whether this process's user namespace maps every UID. Only then does overflowUID
// identify a single account.
var areAllUIDsMapped = sync.OnceValue(func() bool {
	data, err := os.ReadFile("/proc/self/uid_map")
	return err == nil && strings.Join(strings.Fields(string(data)), " ") == "0 0 4294967295"
})
