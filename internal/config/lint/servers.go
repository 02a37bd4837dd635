package lint

import (
	"net"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// server is an address on which the daemon listens for supervisorctl and other nodes.
type server struct {
	*section
	path string // path is the absolute path of a Unix socket, or "" for TCP.
	host string // host is empty if the server listens on all addresses.
	port int
}

// servers returns the configured HTTP servers, except those whose address cannot be parsed.
func (s *source) servers() (all []server) {
	for _, name := range s.doc.Sections() {
		e := server{section: s.section(name)}
		switch kind, _, _ := strings.Cut(name, ":"); kind {
		case "inet_http_server":
			v, _ := e.option("port")
			host, port, ok := parseAddress(v.Text)
			if !ok {
				continue
			}
			e.host = host
			e.port = port
		case "unix_http_server":
			v, ok := e.option("file")
			if !ok || v.Text == "" {
				continue
			}
			e.path, _ = ini.Normalize(v.Text)
		default:
			continue
		}
		all = append(all, e)
	}
	return all
}

// parseAddress parses "port", "host:port" or "*:port". An empty host means all addresses.
func parseAddress(text string) (host string, port int, ok bool) {
	i := strings.LastIndexByte(text, ':')
	port, err := strconv.Atoi(text[i+1:])
	host = strings.ToLower(strings.Trim(text[:max(i, 0)], "[]"))
	if host == "*" || host == "0.0.0.0" || host == "::" {
		host = ""
	}
	return host, port, err == nil
}

// isLoopback reports whether a host, name or address, can only be this machine.
func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// reaches reports whether a connection to the host client reaches a server that is bound to the host listening.
func reaches(client, listening string) bool {
	local := func(host string) bool { return host == "localhost" || host == "127.0.0.1" }
	return listening == "" || client == listening || local(client) && local(listening)
}

func (e *server) isSecure() bool {
	_, ok := e.option("certfile")
	return ok
}

// url returns the address by which supervisorctl reaches the server.
func (e *server) url() string {
	if e.path != "" {
		return "unix://" + e.path
	}
	host, scheme := e.host, "http://"
	if host == "" {
		host = "localhost"
	}
	if e.isSecure() {
		scheme = "https://"
	}
	return scheme + net.JoinHostPort(host, strconv.Itoa(e.port))
}
