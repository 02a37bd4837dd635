package hostport

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"
)

// MaxUnixPath is the longest path of a Unix socket that Linux accepts, in bytes.
const MaxUnixPath = 107

// TemporaryUnixName is the format of the name that a server's Unix socket has while it is being created. The number is
// the server's pid.
const TemporaryUnixName = ".%d.sock"

// TemporaryUnixPath returns the path to which the server with this pid binds a socket, before it links the socket to
// path.
func TemporaryUnixPath(path string, pid int) string {
	return filepath.Join(filepath.Dir(path), fmt.Sprintf(TemporaryUnixName, pid))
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

// Parse parses "host:port", "*:port", ":port" and "port" like Supervisor's inet_address, and also
// accepts "[address]:port". The port follows the last colon, even in "::1:9001", and must be from 1 to 65535.
// The host is empty for all interfaces, and has no brackets. The error messages are Supervisor's.
func Parse(s string) (host string, port int, err error) {
	portText := s
	i := strings.LastIndexByte(s, ':')
	if i >= 0 {
		host = strings.ToLower(strings.TrimSpace(s[:i]))
		portText = s[i+1:]
	}
	port, err = ParsePort(portText)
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
		return "", 0, err
	}
	if host == "*" {
		host = ""
	}
	return host, port, nil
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
