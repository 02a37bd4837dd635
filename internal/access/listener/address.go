package listener

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
)

// An Address is a TCP address from the [inet_http_server] section. As in Supervisor, an empty Host means all
// IPv4 interfaces. The Host "::" means all interfaces.
type Address struct {
	Host string // Host has no brackets, even if it is an IPv6 address.
	Port int    // Port 0 lets the system choose a free port.
	IPv6 bool   // IPv6 makes an empty Host include the IPv6 interfaces.
}

// String returns the address as host:port, with "*" for an empty host.
func (a Address) String() string {
	host := a.Host
	if host == "" {
		host = "*"
	}
	return net.JoinHostPort(host, strconv.Itoa(a.Port))
}

// Listen opens a TCP listener on the address, or reuses an inherited socket; see [Sockets]. Errors have the
// type [*OpenError].
func (a Address) Listen(ctx context.Context) (net.Listener, error) {
	sockets := socketsFromContext(ctx)
	ln, err := sockets.inheritListener(a.String())
	if err == nil && ln == nil {
		var plain net.ListenConfig
		// No client uses Multipath TCP, and it would add overhead to every connection.
		plain.SetMultipathTCP(false)
		ln, err = open(ctx, a, "tcp", plain.Listen)
	}
	if err != nil {
		return nil, &OpenError{Address: a.String(), Err: err}
	}
	sockets.add(a.String(), ln)
	return ln, nil
}

// ListenPacket is like Listen, but opens a UDP socket.
func (a Address) ListenPacket(ctx context.Context) (net.PacketConn, error) {
	sockets, name := socketsFromContext(ctx), "udp "+a.String()
	conn, err := inheritSocket(sockets, name, net.FilePacketConn)
	if err == nil && conn == nil {
		conn, err = open(ctx, a, "udp", new(net.ListenConfig).ListenPacket)
	}
	if err != nil {
		return nil, &OpenError{Address: a.String(), Err: err}
	}
	sockets.add(name, conn)
	return conn, nil
}

func open[T any](
	ctx context.Context, a Address, protocol string,
	listen func(ctx context.Context, network, address string) (T, error),
) (T, error) {
	address := net.JoinHostPort(a.Host, strconv.Itoa(a.Port))
	// Like Supervisor, listen only on IPv4 by default, because another program may use the port for IPv6.
	network := protocol + "4"
	if a.IPv6 || strings.Contains(a.Host, ":") {
		network = protocol
	}
	socket, err := listen(ctx, network, address)
	// Retry with both IP versions if the host name has no IPv4 address.
	if unsuitable := (*net.AddrError)(nil); errors.As(err, &unsuitable) {
		return listen(ctx, protocol, address)
	}
	return socket, err
}
