package config

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// servers reads the sections of both kinds of servers.
func (l *loader) servers() (inet []InetServer, unix []UnixServer) {
	for _, name := range l.named("inet_http_server") {
		inet = append(inet, l.inetServer(name))
	}
	for _, name := range l.named("unix_http_server") {
		unix = append(unix, l.unixServer(name))
	}
	return inet, unix
}

// options returns the options of an [inet_http_server] in the order in which Supervisor reads them, those of its login before.
func (i *InetServer) options(s *section) []option {
	return append([]option{
		{
			name:  "port",
			value: "127.0.0.1:9001",
			text:  "e.g. needed; host:port, or *:port for all addresses",
			field: part{write: i.setAddress, read: func() any { return i.Port }},
		},
		row("plain_http", "false", "with cluster_identity, other hosts need no TLS", &i.PlainHTTP, ini.Bool),
		row("legacy_get_actions", "confirm",
			"what a link such as ?action=stop does: confirm asks the user first, allow acts, deny refuses",
			&i.GetActions, parseGetActions),
	}, i.protection(s)...)
}

// protection returns the options that all TCP servers have.
func (i *InetServer) protection(s *section) []option {
	return []option{
		row("certfile", "tls/node.crt", "e.g. the certificate; the port then uses TLS", &i.CertFile, s.ownFile),
		row("keyfile", "tls/node.key", "e.g. the private key of the certificate", &i.KeyFile, s.ownFile),
		row("ca_certs", "tls/ca.crt", "e.g. clients need a certificate of this authority", &i.CACerts, s.ownFile),
		row("allowed_hosts", "*.example.com", "e.g. further names by which browsers can call a port without a login",
			&i.AllowedHosts, allowedHosts),
	}
}

func (i *InetServer) setAddress(text string) (err error) {
	i.Host, i.Port, err = inetAddress(text)
	return err
}

func (l *loader) inetServer(name string) InetServer {
	s := l.section(name)
	server := InetServer{Section: name, Pos: s.pos()}
	s.login(&server.Login)
	if _, given := s.lookup("port"); !given {
		s.fail(fmt.Sprintf("section [%s] has no port value", name))
	}
	s.read(server.options(s))
	s.checkTLS(&server)
	return server
}

func (s *section) checkTLS(server *InetServer) {
	if (server.CertFile == "") != (server.KeyFile == "") {
		s.fail(fmt.Sprintf("section [%s] needs both certfile and keyfile", s.name))
	}
	if server.CACerts != "" && server.CertFile == "" {
		s.fail(fmt.Sprintf("section [%s] has ca_certs without certfile", s.name))
	}
}

// plainHTTP warns of the option where it changes nothing.
func (l *loader) plainHTTP(c *Config) {
	for _, i := range c.Inet {
		if i.PlainHTTP && (c.Supvisors == nil || !c.Supvisors.Identity) {
			value, _ := l.doc.Lookup(i.Section, "plain_http")
			l.warn(Problem{
				Pos:     value.Pos,
				Section: i.Section,
				Key:     "plain_http",
				Text:    "it changes nothing without cluster_identity in [rpcinterface:supvisors]",
			})
		}
	}
}

// options returns the options of a [unix_http_server] that Supervisor reads before those of its login.
func (u *UnixServer) options(*section) []option {
	return []option{row("file", "/tmp/supervisor.sock", "e.g. needed; the socket that supervisorctl uses", &u.File,
		func(path string) (string, error) {
			return ini.Normalize(strings.TrimSpace(path))
		})}
}

func (u *UnixServer) permissions(*section) []option {
	return []option{
		{
			name:  "chown",
			value: "nobody",
			text:  "e.g. the owner of the socket, user or user:group; without it, the user of the daemon",
			field: part{
				write: func(text string) error {
					owner, err := parseOwner("sockchown")(text)
					u.UID = owner.UID
					u.GID = owner.GID
					return err
				},
				read: func() any { return [...]int{u.UID, u.GID} },
			},
		},
		row("chmod", "0700", "the permissions of the socket", &u.Mode, parseMode("chmod")),
	}
}

func (l *loader) unixServer(name string) UnixServer {
	s := l.section(name)
	server := UnixServer{Section: name, Pos: s.pos(), UID: -1, GID: -1}
	if _, given := s.lookup("file"); !given {
		s.fail(fmt.Sprintf("section [%s] has no file value", name))
	}
	s.read(server.options(s))
	s.login(&server.Login)
	s.read(server.permissions(s))
	return server
}

// options returns the options for the users of a server.
func (l *Login) options(*section) []option {
	return []option{
		row("username", "ops",
			"e.g. the login for all calls; without it, [rest] has the login of [inet_http_server], and the others have none", &l.Username, plain),
		row("password", "secret", "e.g. in clear text, or {SHA} and the SHA-1 in hexadecimal digits", &l.Password,
			secret.Parse),
		row("read_only_username", "guest", "e.g. a second login, which can read everything and change nothing",
			&l.ReadOnlyUsername, plain),
		row("read_only_password", "guest", "e.g. the password of read_only_username", &l.ReadOnlyPassword,
			secret.Parse),
	}
}

// login reads the users of a server.
func (s *section) login(l *Login) {
	s.read(l.options(s))
	for _, prefix := range []string{"", "read_only_"} {
		_, hasUser := s.lookup(prefix + "username")
		if _, hasPassword := s.lookup(prefix + "password"); hasUser != hasPassword {
			s.fail(fmt.Sprintf("Section [%[1]s] contains incomplete authentication: If a %[2]susername or a %[2]spassword is specified, "+
				"both the %[2]susername and %[2]spassword must be specified", s.name, prefix))
		}
	}
	switch {
	case l.ReadOnlyUsername == "":
	case l.Username == "":
		s.fail(fmt.Sprintf("section [%s] has a read_only_username, but without a username everybody may do everything",
			s.name))
	case l.ReadOnlyUsername == l.Username:
		s.fail(fmt.Sprintf("section [%s] has the same username and read_only_username", s.name))
	}
}

// ownFile makes the path of a file absolute, from the directory of the configuration file.
func (l *loader) ownFile(path string) (string, error) {
	path = ini.ExpandUser(path)
	if path == "" || filepath.IsAbs(path) {
		return path, nil
	}
	return filepath.Join(l.here, path), nil
}

// allowedHosts reads a list of host names, each possibly with a leading *. for all names below it, or * for any host.
func allowedHosts(s string) ([]string, error) {
	var hosts []string
	for host := range strings.SplitSeq(s, ",") {
		host = strings.ToLower(strings.TrimSpace(host))
		if host == "" || host != "*" && strings.ContainsAny(strings.TrimPrefix(host, "*."), "*:/ ") {
			return nil, fmt.Errorf("%s is not a host name, *.name or *", ini.Repr(host))
		}
		hosts = append(hosts, host)
	}
	return hosts, nil
}

// parseOwner reads user or user:group; the option's name is for the error text.
func parseOwner(option string) func(string) (process.Owner, error) {
	return func(s string) (process.Owner, error) {
		uid, gid, err := ini.Owner(s)
		if err != nil {
			err = fmt.Errorf("Invalid %s value %s", option, s)
		}
		return process.Owner{UID: uid, GID: gid}, err
	}
}

// parseMode reads permission bits; the option's name is for the error text.
func parseMode(option string) func(string) (int, error) {
	return func(s string) (int, error) {
		mode, err := ini.Octal(s)
		if err != nil {
			return 0, ini.Errorf(ini.KindBadMode, "Invalid %s value %s", option, s)
		}
		return mode, nil
	}
}

// inetAddress reads port, host:port or *:port. Host "" stands for all addresses.
func inetAddress(s string) (host string, port int, err error) {
	a, err := listener.ParseAddress(s)
	return a.Host, a.Port, err
}

// serverURL returns the address that children are told: the first Unix socket, else the last TCP server, as Supervisor.
func serverURL(inet []InetServer, unix []UnixServer) string {
	if len(unix) > 0 {
		return "unix://" + unix[0].File
	}
	if len(inet) == 0 {
		return ""
	}
	last := inet[len(inet)-1]
	scheme, host := "http", last.Host
	if last.CertFile != "" {
		scheme = "https"
	}
	if host == "" {
		host = "localhost"
	}
	return scheme + "://" + net.JoinHostPort(host, strconv.Itoa(last.Port))
}
