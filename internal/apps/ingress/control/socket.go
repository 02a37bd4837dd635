package control

import (
	"errors"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// A Socket is a descriptor that its owner must close once. Unlike a net.Listener or an os.File, it is unknown to the
// runtime's poller, so visitors do not wake the daemon that holds a port.
type Socket int

// Duplicate returns a new descriptor for the socket of c.
func Duplicate(c syscall.Conn) (Socket, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return -1, err
	}
	duplicate := -1
	controlErr := raw.Control(func(fd uintptr) { duplicate, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) })
	return Socket(duplicate), errors.Join(controlErr, os.NewSyscallError("fcntl", err))
}

// CloseSockets closes the descriptors.
func CloseSockets(sockets ...Socket) {
	for _, s := range sockets {
		unix.Close(int(s))
	}
}

// Listener returns a listener with its own descriptor for the socket.
func (s Socket) Listener() (net.Listener, error) { return convert(s, net.FileListener) }

// Conn returns a connection with its own descriptor for the socket.
func (s Socket) Conn() (net.Conn, error) { return convert(s, net.FileConn) }

func convert[T any](s Socket, fromFile func(*os.File) (T, error)) (none T, err error) {
	fd, err := unix.FcntlInt(uintptr(s), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return none, os.NewSyscallError("fcntl", err)
	}
	file := os.NewFile(uintptr(fd), "socket")
	defer file.Close()
	return fromFile(file)
}

// Pair returns the two ends of a new control connection. The file is for the ingress.
func Pair() (*net.UnixConn, *os.File, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	defer unix.Close(fds[0])
	conn, err := Socket(fds[0]).Conn()
	if err != nil {
		unix.Close(fds[1])
		return nil, nil, err
	}
	return conn.(*net.UnixConn), os.NewFile(uintptr(fds[1]), "control"), nil
}
