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

// Address is a TCP address as [inet_http_server] names it. An empty Host stands for all IPv4 interfaces, as in Supervisor, and "::" for all interfaces.
type Address struct {
	Host string // an IPv6 address has no brackets
	Port int    // 0 has the system choose one
	IPv6 bool   // an empty Host stands for all interfaces
}

// AddressError reports a text that does not have the form of an address.
type AddressError struct{ Text string }

// Error implements error.
func (e *AddressError) Error() string { return e.Text }

// PortSyntaxError reports a port that is not a number.
type PortSyntaxError struct{ Port string }

// Error implements error.
func (e *PortSyntaxError) Error() string {
	return fmt.Sprintf("invalid literal for int() with base 10: '%s'", e.Port)
}

// ParseAddress reads "host:port", "*:port", ":port", "port" or "[address]:port", as Supervisor's inet_address does, which lacks the last form. The port is
// what follows the last colon, also in "::1:9001". A port is 1 to 65535. The texts of errors are Supervisor's.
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
		if address, bad := netip.ParseAddr(host); !ok || bad != nil || !address.Is6() {
			err = &AddressError{Text: fmt.Sprintf("not a valid address: '%s'", s)}
		}
	} else if _, bad := netip.ParseAddr(host); strings.ContainsAny(host, ":/") && bad != nil {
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

// ParsePort reads a port number, 1 to 65535. The texts of its errors are Supervisor's.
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

// String returns the address as net.Dial takes it, and with "*" for all interfaces.
func (a Address) String() string {
	host := a.Host
	if host == "" {
		host = "*"
	}
	return net.JoinHostPort(host, strconv.Itoa(a.Port))
}

// Listen opens the address, or goes on with it; see [Sockets]. A failure is an [*OpenError].
func (a Address) Listen(ctx context.Context) (net.Listener, error) {
	sockets := socketsOf(ctx)
	ln, err := sockets.take(a.String())
	if err == nil && ln == nil {
		var plain net.ListenConfig
		plain.SetMultipathTCP(false) // no client asks for it, and each connection would pass through its layer
		ln, err = open(ctx, a, "tcp", plain.Listen)
	}
	if err != nil {
		return nil, &OpenError{Address: a.String(), Err: err}
	}
	sockets.add(a.String(), ln)
	return ln, nil
}

// ListenPacket is Listen for UDP.
func (a Address) ListenPacket(ctx context.Context) (net.PacketConn, error) {
	sockets, name := socketsOf(ctx), "udp "+a.String()
	conn, err := takeAs(sockets, name, net.FilePacketConn)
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
	network := protocol + "4" // as Supervisor: another program may have the port for IPv6
	if a.IPv6 || strings.Contains(a.Host, ":") {
		network = protocol
	}
	socket, err := listen(ctx, network, address)
	if unsuitable := (*net.AddrError)(nil); errors.As(err, &unsuitable) { // a name that has no IPv4 address
		return listen(ctx, protocol, address)
	}
	return socket, err
}
