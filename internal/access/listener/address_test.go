package listener

import (
	"errors"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/hostport"
)

// parseAddress builds an Address from its text, as the daemon does with its configuration.
func parseAddress(s string) (Address, error) {
	host, port, err := hostport.Parse(s)
	return Address{Host: host, Port: port}, err
}

func TestParseAddress(t *testing.T) {
	for _, c := range []struct {
		in, out string // out is the String form, or part of the error after "!"
		host    string
	}{
		{"9001", "*:9001", ""},
		{":9001", "*:9001", ""},
		{"*:9001", "*:9001", ""},
		{"127.0.0.1:9001", "127.0.0.1:9001", "127.0.0.1"},
		{"LocalHost:1", "localhost:1", "localhost"},
		{" localhost : 65535 ", "localhost:65535", "localhost"},
		{"[::1]:9001", "[::1]:9001", "::1"},
		{"[::]:9001", "[::]:9001", "::"},
		{"0.0.0.0:9001", "0.0.0.0:9001", "0.0.0.0"},
		{"::1:9001", "[::1]:9001", "::1"},
		{":::9001", "[::]:9001", "::"},
		{"[FE80::1%eth0]:9001", "[fe80::1%eth0]:9001", "fe80::1%eth0"},
		// The following error messages are Supervisor's.
		{"", "!not a valid port number: ''", ""},
		{"abc", "!not a valid port number: 'abc'", ""},
		{"70000", "!not a valid port number: '70000' ", ""},
		{"/run/s.sock", "!not a valid port number: '/run/s.sock' ", ""},
		{"host:", "!no port number specified in ''", ""},
		{"host:http", "!invalid literal for int() with base 10: 'http'", ""},
		{"host:0", "!0 is below lower bound (1)", ""},
		{"host:99999", "!99999 is above upper bound (65535)", ""},
		{"host:-1", "!-1 is below lower bound (1)", ""},
		{"host:99999999999999999999", "!99999999999999999999 is above upper bound (65535)", ""},
		{"[::1]", "!not a valid address: '[::1]'", ""},
		{"::1", "!not a valid address: '::1'", ""},
		{"[::1:9001", "!not a valid address: '[::1:9001'", ""},
		{"[localhost]:9001", "!not a valid address: '[localhost]:9001'", ""},
		{"http://localhost:9001", "!not a valid address: 'http://localhost:9001'", ""},
	} {
		a, err := parseAddress(c.in)
		if want, bad := strings.CutPrefix(c.out, "!"); bad {
			if err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%q: error %v, expected %q", c.in, err, want)
			}
			continue
		}
		if err != nil || a.String() != c.out || a.Host != c.host {
			t.Errorf("%q: %+v %v", c.in, a, err)
		}
	}
}

func FuzzParseAddress(f *testing.F) {
	for _, s := range []string{"9001", "*:1", "[::1]:2", "a:b:3", ":"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		a, err := parseAddress(s)
		if err != nil {
			return
		}
		if a.Port < 1 || a.Port > 65535 {
			t.Fatalf("%q: port %d", s, a.Port)
		}
		b, err := parseAddress(a.String())
		if err != nil || a != b {
			t.Fatalf("%q: %+v, again %+v %v", s, a, b, err)
		}
	})
}

func TestListenTCP(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "localhost", ""} {
		ln, err := Address{Host: host}.Listen(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		port := ln.Addr().(*net.TCPAddr).Port
		c, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			t.Fatalf("host %q: %v", host, err)
		}
		c.Close()
	}
}

// TestListenOn checks which IP versions each address listens on. Supervisor supports only IPv4.
func TestListenOn(t *testing.T) {
	if ln, err := net.Listen("tcp6", "[::1]:0"); err != nil {
		t.Skip("no IPv6 here")
	} else {
		ln.Close()
	}
	for text, want := range map[string][]bool{
		"*:1":         {true, false},
		"1":           {true, false},
		":1":          {true, false},
		"0.0.0.0:1":   {true, false},
		"localhost:1": {true, false},
		"127.0.0.1:1": {true, false},
		"[::1]:1":     {false, true},
		"::1:1":       {false, true},
		"[::]:1":      {true, true},
		"ipv6:1":      {true, true},
	} {
		a, err := parseAddress(text)
		if err != nil {
			t.Fatal(err)
		}
		a.Port = 0
		if a.Host == "ipv6" { // This host name is a placeholder for setting the field IPv6.
			a = Address{IPv6: true}
		}
		ln, err := a.Listen(t.Context())
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		port := strconv.Itoa(ln.Addr().(*net.TCPAddr).Port)
		for i, host := range []string{"127.0.0.1", "::1"} {
			c, err := net.Dial("tcp", net.JoinHostPort(host, port))
			if err == nil {
				c.Close()
			}
			if (err == nil) != want[i] {
				t.Errorf("%s from %s: %v", text, host, err)
			}
		}
		ln.Close()
	}
}

func TestListenTCPErrors(t *testing.T) {
	ln, err := Address{Host: "127.0.0.1"}.Listen(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	taken := Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
	for _, c := range []struct {
		a     Address
		errno error
		text  string
	}{
		{taken, syscall.EADDRINUSE,
			"Another program is already listening on a port that one of our HTTP servers is configured to use.  " +
				"Shut this program down first before starting supervisord. (" + taken.String() + ")"},
		{
			Address{Host: "192.0.2.1", Port: 9001},
			syscall.EADDRNOTAVAIL,
			"Cannot open an HTTP server: socket.error reported errno.EADDRNOTAVAIL (99) " +
				"(192.0.2.1:9001: cannot assign requested address)",
		},
		{
			Address{Host: "no host of this name", Port: 9001},
			nil,
			"Cannot open an HTTP server: no host of this name:9001: ",
		},
	} {
		_, err := c.a.Listen(t.Context())
		var open *OpenError
		if !errors.As(err, &open) || !strings.HasPrefix(err.Error(), c.text) ||
			c.errno != nil && !errors.Is(err, c.errno) {
			t.Errorf("%s: %v", c.a, err)
		}
	}
}
