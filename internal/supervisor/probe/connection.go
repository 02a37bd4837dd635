package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// newTCPCheck returns the non-blocking and the blocking check for a HOST:PORT. Host names other than localhost
// always need the blocking check.
func newTCPCheck(address string) (tryCheck func() error, blockingCheck func(context.Context) error) {
	tryCheck = alwaysWouldBlock
	if addresses := parseLiteralAddress(address); addresses != nil {
		tryCheck = func() error { return connectAny(sockaddrs(addresses)...) }
	}
	return tryCheck, func(ctx context.Context) error { return dial(ctx, address) }
}

func dial(ctx context.Context, address string) error {
	dialer := net.Dialer{
		KeepAlive: -1,
		Control: func(_, _ string, conn syscall.RawConn) error {
			return conn.Control(func(fd uintptr) { hideFromServer(int(fd)) })
		},
	}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return simplifyError(err)
	}
	return conn.Close()
}

// newUnixCheck returns the check for a Unix socket. The check never blocks.
func newUnixCheck(path string) func() error {
	if most := len(unix.RawSockaddrUnix{}.Path) - 1; len(path) > most {
		return func() error {
			return fmt.Errorf("the path of a socket has %d bytes at most, not %d", most, len(path))
		}
	}
	return func() error {
		if refused := safepath.Check(path, safepath.Write); refused != nil {
			return refused
		}
		return connectAny(&unix.SockaddrUnix{Name: path})
	}
}

// newPrivateUnixCheck is like newUnixCheck for a socket that may be in the private /tmp of a program.
func newPrivateUnixCheck(path string, hostPath func(string) (string, bool)) func() error {
	direct := newUnixCheck(path)
	return func() error {
		host, ok := hostPath(path)
		switch {
		case !ok:
			return fmt.Errorf("%w: the private /tmp is not known yet", ErrNotPerformed)
		case host == path:
			return direct()
		}
		if refused := safepath.Check(host, safepath.Write); refused != nil {
			return refused
		}
		// The path on the host may be too long for a socket address, so the connection goes through a descriptor.
		file, err := safepath.OpenFile(host, unix.O_PATH, 0)
		if err != nil {
			return fmt.Errorf("%w in its private /tmp", simplifyError(err))
		}
		defer file.Close()
		return connectAny(&unix.SockaddrUnix{Name: fmt.Sprintf("/proc/self/fd/%d", file.Fd())})
	}
}

// connectAny returns nil if one of the addresses accepts a connection, which it closes again. If all fail, it
// returns the error of the first address.
func connectAny(addresses ...unix.Sockaddr) error {
	var first error
	for _, to := range addresses {
		err := connect(to)
		if err == nil || err == errWouldBlock {
			return err
		}
		if first == nil {
			first = err
		}
	}
	return simplifyError(first)
}

func connect(to unix.Sockaddr) error {
	domain := unix.AF_INET
	switch to.(type) {
	case *unix.SockaddrInet6:
		domain = unix.AF_INET6
	case *unix.SockaddrUnix:
		domain = unix.AF_UNIX
	}
	fd, err := unix.Socket(domain, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	if domain == unix.AF_UNIX {
		if err = unix.Connect(fd, to); err == unix.EAGAIN {
			err = errors.New("too many connections wait to be accepted")
		}
		return err
	}
	hideFromServer(fd)
	if err = unix.Connect(fd, to); err == unix.EINPROGRESS {
		err = unix.Connect(fd, to) // A second connect call returns the result of the first.
	}
	switch {
	case err == unix.EALREADY:
		return errWouldBlock
	case err == nil && isSelfConnected(fd):
		return unix.ECONNREFUSED
	}
	return err
}

// hideFromServer makes the kernel delay the last packet of the TCP handshake and reset the connection on close.
// The server's accept then never returns the connection, and no port stays in TIME_WAIT.
func hideFromServer(fd int) {
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0)
	_ = unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
}

// isSelfConnected reports whether a socket is connected to itself. That happens if no server is listening and
// the kernel picks the target port as the source port.
func isSelfConnected(fd int) bool {
	// Package syscall is used because unix.Getsockname makes an additional system call.
	own, _ := syscall.Getsockname(fd)
	peer, _ := syscall.Getpeername(fd)
	return reflect.DeepEqual(own, peer)
}
