package sockdiag

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// These are the sizes and offsets of the netlink messages, in bytes. A request is a netlink header followed by
// struct inet_diag_req_v2. A response is a header followed by struct inet_diag_msg.
const (
	headerSize   = unix.NLMSG_HDRLEN
	requestSize  = headerSize + 56
	responseSize = headerSize + 72
	// idOffset locates the socket ID (ports, addresses, interface and cookie) in a response. In a request, the
	// ID begins 4 bytes later.
	idOffset    = 4
	userOffset  = 64
	inodeOffset = 68
)

// A Conn is a netlink connection to the kernel. It is not safe for concurrent use.
type Conn struct {
	fd     int
	buffer [4096]byte
}

// Socket holds the kernel's information about a TCP socket.
type Socket struct {
	Peer  uint16 // Peer is the remote port, or 0 for a listening socket.
	User  uint32
	Inode uint32 // Inode is 0 if no process has the socket open.
}

// Open opens a netlink connection. The caller must close it.
func Open() (*Conn, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK,
		unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, fmt.Errorf("sock_diag: %w", err)
	}
	return &Conn{fd: fd}, nil
}

// Close closes the connection.
func (c *Conn) Close() { _ = unix.Close(c.fd) }

// Find returns the socket at the local address that is connected to peer. If there is no such socket, or peer
// is the zero value, Find returns the socket that listens on the local address.
func (c *Conn) Find(local, peer netip.AddrPort) (Socket, error) {
	native := binary.NativeEndian
	b := c.buffer[:requestSize]
	clear(b)
	native.PutUint32(b, requestSize)
	native.PutUint16(b[4:], unix.SOCK_DIAG_BY_FAMILY)
	native.PutUint16(b[6:], unix.NLM_F_REQUEST)
	request := b[headerSize:]
	request[0], request[1] = unix.AF_INET6, unix.IPPROTO_TCP
	if local.Addr().Is4() {
		request[0] = unix.AF_INET
	}
	native.PutUint32(request[4:], ^uint32(0)) // Match sockets in any TCP state.
	id := request[idOffset+4:]
	binary.BigEndian.PutUint16(id, local.Port())
	binary.BigEndian.PutUint16(id[2:], peer.Port())
	copy(id[4:], local.Addr().AsSlice())
	copy(id[20:], peer.Addr().AsSlice())
	native.PutUint64(id[40:], ^uint64(0)) // INET_DIAG_NOCOOKIE matches any socket cookie.
	if _, err := unix.Write(c.fd, b); err != nil {
		return Socket{}, fmt.Errorf("sock_diag: %w", err)
	}
	// The read does not block, because the kernel queues its response before Write returns.
	n, err := unix.Read(c.fd, c.buffer[:])
	response := c.buffer[headerSize:]
	switch {
	case err != nil:
		return Socket{}, fmt.Errorf("sock_diag: %w", err)
	case n >= headerSize+4 && native.Uint16(c.buffer[4:]) == unix.NLMSG_ERROR:
		return Socket{}, fmt.Errorf("sock_diag: %w", syscall.Errno(-int32(native.Uint32(response))))
	case n < responseSize:
		return Socket{}, errors.New("sock_diag: short response")
	}
	return Socket{
		Peer:  binary.BigEndian.Uint16(response[idOffset+2:]),
		User:  native.Uint32(response[userOffset:]),
		Inode: native.Uint32(response[inodeOffset:]),
	}, nil
}
