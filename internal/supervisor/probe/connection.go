package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/safepath"
)

// connecting returns the ways to ask a HOST:PORT. Names, but for localhost, can only be waited for.
func connecting(address string) (look func() error, wait func(context.Context) error) {
	look = later
	if addresses := literal(address); addresses != nil {
		look = func() error { return open(sockaddrs(addresses)...) }
	}
	return look, func(ctx context.Context) error { return dial(ctx, address) }
}

func dial(ctx context.Context, address string) error {
	dialer := net.Dialer{
		KeepAlive: -1,
		Control: func(_, _ string, conn syscall.RawConn) error {
			return conn.Control(func(fd uintptr) { unnoticed(int(fd)) })
		},
	}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return plain(err)
	}
	return conn.Close()
}

// connectingUnix returns the way to ask a Unix socket, which never has to be waited for.
func connectingUnix(path string) func() error {
	if most := len(unix.RawSockaddrUnix{}.Path) - 1; len(path) > most {
		return func() error {
			return fmt.Errorf("the path of a socket has %d bytes at most, not %d", most, len(path))
		}
	}
	return func() error {
		if refused := safepath.Check(path, safepath.Write); refused != nil {
			return refused
		}
		return open(&unix.SockaddrUnix{Name: path})
	}
}

// connectingPrivate is connectingUnix for a socket that may be in the private /tmp of a program.
func connectingPrivate(path string, hostPath func(string) (string, bool)) func() error {
	direct := connectingUnix(path)
	return func() error {
		host, ok := hostPath(path)
		switch {
		case !ok:
			return fmt.Errorf("%w: the private /tmp is not known yet", ErrUnasked)
		case host == path:
			return direct()
		}
		if refused := safepath.Check(host, safepath.Write); refused != nil {
			return refused
		}
		// The path on the host may be too long for a socket address, so the connection goes through a descriptor.
		file, err := safepath.OpenFile(host, unix.O_PATH, 0)
		if err != nil {
			return fmt.Errorf("%w in its private /tmp", plain(err))
		}
		defer file.Close()
		return open(&unix.SockaddrUnix{Name: fmt.Sprintf("/proc/self/fd/%d", file.Fd())})
	}
}

// open tells whether a connection to one of the addresses opens, and closes it. If none does, it is the first that counts.
func open(addresses ...unix.Sockaddr) error {
	var first error
	for _, to := range addresses {
		err := connect(to)
		if err == nil || err == errLater {
			return err
		}
		if first == nil {
			first = err
		}
	}
	return plain(first)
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
	unnoticed(fd)
	if err = unix.Connect(fd, to); err == unix.EINPROGRESS {
		err = unix.Connect(fd, to) // tells what has come of it
	}
	switch {
	case err == unix.EALREADY:
		return errLater
	case err == nil && itself(fd):
		return unix.ECONNREFUSED
	}
	return err
}

// unnoticed has the kernel hold back the last packet of the handshake and reset the connection when it is closed: accept does not return it,
// and no port stays in TIME_WAIT.
func unnoticed(fd int) {
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0)
	_ = unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
}

// itself reports whether a socket is connected to itself, as happens when nobody listens and the kernel chose the very port that is asked.
func itself(fd int) bool {
	own, _ := syscall.Getsockname(fd) // that of unix makes another system call
	peer, _ := syscall.Getpeername(fd)
	return reflect.DeepEqual(own, peer)
}
