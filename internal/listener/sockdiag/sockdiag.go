// Package sockdiag asks the kernel about TCP sockets of this host, as ss does (sock_diag(7)). An answer takes as long for any number of sockets.
package sockdiag

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// The messages: a header of netlink, then struct inet_diag_req_v2 or inet_diag_msg.
const (
	headerSize  = unix.NLMSG_HDRLEN
	requestSize = headerSize + 56
	answerSize  = headerSize + 72
	idAt        = 4 // where the addresses are in an answer, and 4 further in a request: ports, addresses, interface, cookie
	userAt      = 64
	inodeAt     = 68
)

// Conn is a connection to the kernel, for one goroutine at a time.
type Conn struct {
	fd     int
	buffer [4096]byte
}

// Socket is what the kernel knows of a TCP socket.
type Socket struct {
	Peer  uint16 // the port that it is connected to, 0 for a listener
	User  uint32
	Inode uint32 // 0 when no process has it open
}

// Open returns a connection, for Close.
func Open() (*Conn, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK,
		unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, fmt.Errorf("sock_diag: %w", err)
	}
	return &Conn{fd: fd}, nil
}

// Close ends the connection.
func (c *Conn) Close() { _ = unix.Close(c.fd) }

// Find returns the socket at an address that is connected to peer. If there is none, or peer is the zero value, it returns the one that listens there.
func (c *Conn) Find(at, peer netip.AddrPort) (Socket, error) {
	native := binary.NativeEndian
	b := c.buffer[:requestSize]
	clear(b)
	native.PutUint32(b, requestSize)
	native.PutUint16(b[4:], unix.SOCK_DIAG_BY_FAMILY)
	native.PutUint16(b[6:], unix.NLM_F_REQUEST)
	request := b[headerSize:]
	request[0], request[1] = unix.AF_INET6, unix.IPPROTO_TCP
	if at.Addr().Is4() {
		request[0] = unix.AF_INET
	}
	native.PutUint32(request[4:], ^uint32(0)) // in any state
	id := request[idAt+4:]
	binary.BigEndian.PutUint16(id, at.Port())
	binary.BigEndian.PutUint16(id[2:], peer.Port())
	copy(id[4:], at.Addr().AsSlice())
	copy(id[20:], peer.Addr().AsSlice())
	native.PutUint64(id[40:], ^uint64(0)) // no cookie
	if _, err := unix.Write(c.fd, b); err != nil {
		return Socket{}, fmt.Errorf("sock_diag: %w", err)
	}
	n, err := unix.Read(c.fd, c.buffer[:]) // the kernel has answered before Write returned
	answer := c.buffer[headerSize:]
	switch {
	case err != nil:
		return Socket{}, fmt.Errorf("sock_diag: %w", err)
	case n >= headerSize+4 && native.Uint16(c.buffer[4:]) == unix.NLMSG_ERROR:
		return Socket{}, fmt.Errorf("sock_diag: %w", syscall.Errno(-int32(native.Uint32(answer))))
	case n < answerSize:
		return Socket{}, errors.New("sock_diag: short answer")
	}
	return Socket{
		Peer:  binary.BigEndian.Uint16(answer[idAt+2:]),
		User:  native.Uint32(answer[userAt:]),
		Inode: native.Uint32(answer[inodeAt:]),
	}, nil
}
