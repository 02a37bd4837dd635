package listener

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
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

// An AddressError reports a malformed address.
type AddressError struct{ Text string }

// Error implements error.
func (e *AddressError) Error() string { return e.Text }

// PortSyntaxError reports a port that is not a number.
type PortSyntaxError struct{ Port string }

// Error implements error.
func (e *PortSyntaxError) Error() string {
	return fmt.Sprintf("invalid literal for int() with base 10: '%s'", e.Port)
}

// ParseAddress parses "host:port", "*:port", ":port" and "port" like Supervisor's inet_address, and also
// accepts "[address]:port". The port follows the last colon, even in "::1:9001", and must be from 1 to 65535.
// The error messages are Supervisor's.
func ParseAddress(s string) (Address, error) {
	host, port := "", s
	i := strings.LastIndexByte(s, ':')
	if i >= 0 {
		host = strings.ToLower(strings.TrimSpace(s[:i]))
		port = s[i+1:]
	}
	n, err := ParsePort(port)
	if err != nil && i < 0 {
		err = &AddressError{Text: fmt.Sprintf("not a valid port number: '%s' ", s)}
	}
	if inner, ok := strings.CutPrefix(host, "["); ok {
		host, ok = strings.CutSuffix(inner, "]")
		if address, parseErr := netip.ParseAddr(host); !ok || parseErr != nil || !address.Is6() {
			err = &AddressError{Text: fmt.Sprintf("not a valid address: '%s'", s)}
		}
	} else if _, parseErr := netip.ParseAddr(host); strings.ContainsAny(host, ":/") && parseErr != nil {
		err = &AddressError{Text: fmt.Sprintf("not a valid address: '%s'", s)}
	}
	if err != nil {
		return Address{}, err
	}
	if host == "*" {
		host = ""
	}
	return Address{Host: host, Port: n}, nil
}

// ParsePort parses a port number from 1 to 65535. The error messages are Supervisor's.
func ParsePort(s string) (int, error) {
	n, err := strconv.Atoi(strings.TrimSpace(s))
	switch {
	case s == "":
		return 0, &AddressError{Text: "no port number specified in ''"}
	case errors.Is(err, strconv.ErrRange) && !strings.Contains(s, "-"):
		return 0, fmt.Errorf("%s is above upper bound (65535)", strings.TrimSpace(s))
	case err != nil:
		return 0, &PortSyntaxError{Port: s}
	case n < 1:
		return 0, fmt.Errorf("%d is below lower bound (1)", n)
	case n > 65535:
		return 0, fmt.Errorf("%d is above upper bound (65535)", n)
	}
	return n, nil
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
