package config

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// readServers reads all [inet_http_server] and [unix_http_server] sections.
func (l *loader) readServers() (inet []InetServer, unix []UnixServer) {
	for _, name := range l.sectionsWithPrefix("inet_http_server") {
		inet = append(inet, l.readInetServer(name))
	}
	for _, name := range l.sectionsWithPrefix("unix_http_server") {
		unix = append(unix, l.readUnixServer(name))
	}
	return inet, unix
}

// options returns the options of [inet_http_server] in the order in which Supervisor reads them. The login
// options are separate and are read first.
func (i *InetServer) options(s *section) []option {
	return append([]option{
		{
			name:  "port",
			value: "127.0.0.1:9001",
			text:  "the address to listen on: host:port, or *:port for all IPv4 addresses",
			kind:  requiredValue,
			field: funcField{write: i.setAddress, read: func() any { return i.Port }},
		},
		newOption("plain_http", "false",
			"with cluster_identity, also accept clients on other hosts that do not use TLS", &i.PlainHTTP, ini.Bool),
		newOption("legacy_get_actions", "confirm",
			"how the web pages handle a GET link such as ?action=stop: confirm (ask the user first), allow or deny",
			&i.GetActions, parseGetActions),
	}, i.securityOptions(s)...)
}

// securityOptions returns the options for tokens, TLS and host names that all TCP servers share.
func (i *InetServer) securityOptions(s *section) []option {
	return []option{
		newOption("tokens_only", "true",
			"require a login from every client, including local ones, even while no user or token exists",
			&i.TokensOnly, ini.Bool).defaultingTo("true with cluster_identity, otherwise false"),
		newOption("certfile", "tls/node.crt", "the server's certificate, which turns on TLS; requires keyfile. "+
			"Let a renewal hook run supervisorctl upgrade, which loads the new certificate and restarts no program",
			&i.CertFile, s.resolvePath).withoutDefault(),
		newOption("keyfile", "tls/node.key", "the private key of the certificate", &i.KeyFile, s.resolvePath).
			withoutDefault(),
		newOption("ca_certs", "tls/ca.crt",
			"the CA certificates with which nodes verify each other; other clients need no certificate",
			&i.CACerts, s.resolvePath).withoutDefault(),
		newOption("allowed_hosts", "*.example.com",
			"extra host names that browsers may use for a port that has no login",
			&i.AllowedHosts, parseAllowedHosts).defaultingTo("only the names of this host and of supvisors_list"),
	}
}

func (i *InetServer) setAddress(text string) (err error) {
	i.Host, i.Port, err = hostport.Parse(text)
	return err
}

func (l *loader) readInetServer(name string) InetServer {
	s := l.section(name)
	server := InetServer{Section: name, Pos: s.pos()}
	s.readLogin(&server.Login)
	if _, given := s.lookup("port"); !given {
		s.fail(fmt.Sprintf("section [%s] has no port value", name))
	}
	s.read(server.options(s))
	s.checkTLS(&server)
	return server
}

// applyLoginDefault makes a TCP port of a node with certificates require a login, unless the port's own section
// sets tokens_only. cluster is nil for a standalone node.
func (l *loader) applyLoginDefault(port *InetServer, cluster *Supvisors) {
	_, isWritten := l.doc.Lookup(port.Section, "tokens_only")
	if cluster != nil && cluster.Identity && !isWritten {
		port.TokensOnly = true
	}
}

func (s *section) checkTLS(server *InetServer) {
	if (server.CertFile == "") != (server.KeyFile == "") {
		s.fail(fmt.Sprintf("section [%s] needs both certfile and keyfile", s.name))
	}
	if server.CACerts != "" && server.CertFile == "" {
		s.fail(fmt.Sprintf("section [%s] has ca_certs without certfile", s.name))
	}
}

// warnAboutPlainHTTP warns if plain_http is set without cluster_identity, where it has no effect.
func (l *loader) warnAboutPlainHTTP(c *Config) {
	for _, i := range c.Inet {
		if i.PlainHTTP && (c.Supvisors == nil || !c.Supvisors.Identity) {
			value, _ := l.doc.Lookup(i.Section, "plain_http")
			l.warn(Problem{
				Pos:     value.Pos,
				Section: i.Section,
				Key:     "plain_http",
				Text:    "it has no effect without cluster_identity in [rpcinterface:supvisors]",
			})
		}
	}
}

// options returns the options of [unix_http_server] that Supervisor reads before the login options.
func (u *UnixServer) options(*section) []option {
	return []option{newOption("file", "/tmp/supervisor.sock",
		"the path of the Unix socket that supervisorctl connects to",
		&u.File,
		func(path string) (string, error) {
			return ini.Normalize(strings.TrimSpace(path))
		}).required()}
}

func (u *UnixServer) permissions(*section) []option {
	return []option{
		{
			name:     "chown",
			value:    "nobody",
			text:     "the owner of the socket, as user or user:group",
			kind:     exampleValue,
			fallback: "the daemon's user",
			field: funcField{
				write: func(text string) error {
					owner, err := ownerParser("sockchown")(text)
					u.UID = owner.UID
					u.GID = owner.GID
					return err
				},
				read: func() any { return [...]int{u.UID, u.GID} },
			},
		},
		newOption("chmod", "0700", "the permissions of the socket", &u.Mode, modeParser("chmod")),
	}
}

func (l *loader) readUnixServer(name string) UnixServer {
	s := l.section(name)
	server := UnixServer{Section: name, Pos: s.pos(), UID: -1, GID: -1}
	if _, given := s.lookup("file"); !given {
		s.fail(fmt.Sprintf("section [%s] has no file value", name))
	}
	s.read(server.options(s))
	s.readLogin(&server.Login)
	s.read(server.permissions(s))
	return server
}

// options returns the user name and password options of a server.
func (l *Login) options(*section) []option {
	return []option{
		newOption("username", "ops",
			"the user name that clients log in with",
			&l.Username, parseString).
			defaultingTo("none, but a [rest] TCP port inherits the login of [inet_http_server]"),
		newOption("password", "secret",
			"the password, in clear text or as {SHA} followed by its hexadecimal SHA-1 hash",
			&l.Password, secret.Parse).withoutDefault(),
		newOption("read_only_username", "guest", "the user name of a second, read-only login; requires username",
			&l.ReadOnlyUsername, parseString).withoutDefault(),
		newOption("read_only_password", "guest", "the password of read_only_username",
			&l.ReadOnlyPassword, secret.Parse).withoutDefault(),
	}
}

// readLogin reads and validates the credentials of a server.
func (s *section) readLogin(l *Login) {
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
		s.fail(fmt.Sprintf("section [%s] has a read_only_username, "+
			"but without a username every client has full access: add username and password",
			s.name))
	case l.ReadOnlyUsername == l.Username:
		s.fail(fmt.Sprintf("section [%s] has the same username and read_only_username", s.name))
	}
}

// resolvePath expands "~" and resolves a relative path against the directory of the main configuration file.
func (l *loader) resolvePath(path string) (string, error) {
	path = ini.ExpandUser(path)
	if path == "" || filepath.IsAbs(path) {
		return path, nil
	}
	return filepath.Join(l.here, path), nil
}

// parseAllowedHosts parses a comma-separated list of host names. "*.name" matches all subdomains, and "*"
// matches any host.
func parseAllowedHosts(s string) ([]string, error) {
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

// ownerParser returns a parser for "user" or "user:group". The option name appears in its error message.
func ownerParser(option string) func(string) (process.Owner, error) {
	return func(s string) (process.Owner, error) {
		uid, gid, err := ini.Owner(s)
		if err != nil {
			err = fmt.Errorf("Invalid %s value %s", option, s)
		}
		return process.Owner{UID: uid, GID: gid}, err
	}
}

// modeParser returns a parser for octal permission bits. The option name appears in its error message.
func modeParser(option string) func(string) (int, error) {
	return func(s string) (int, error) {
		mode, err := ini.Octal(s)
		if err != nil {
			return 0, ini.Errorf(ini.KindBadMode, "Invalid %s value %s", option, s)
		}
		return mode, nil
	}
}

// serverURL returns the daemon's URL for child processes. Like Supervisor, it picks the first Unix socket, or
// else the last TCP server.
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

// warnAboutUnusedCACerts warns about ca_certs on every port but the one that the nodes of a cluster use.
// Only nodes must present a certificate, so the option does not protect the other ports.
func (l *loader) warnAboutUnusedCACerts(c *Config) {
	warn := func(server InetServer) {
		if server.CACerts == "" || server.CertFile == "" {
			return
		}
		value, _ := l.doc.Lookup(server.Section, "ca_certs")
		l.warn(Problem{
			Pos:     value.Pos,
			Section: server.Section,
			Key:     "ca_certs",
			Text: "it does not protect this port, as only the nodes of a cluster must present a certificate: " +
				"remove it, and restrict access with username and password, or with tokens_only",
		})
	}
	for i, server := range c.Inet {
		if i > 0 || c.Supvisors == nil {
			warn(server)
		}
	}
	for _, rest := range c.Rest {
		warn(rest.Server)
	}
}
