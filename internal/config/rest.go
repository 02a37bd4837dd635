package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// defaultRest is where REST is served when its section does not say.
const defaultRest = "127.0.0.1:5000"

// restAPIs are the interfaces that a listener of REST may serve.
var restAPIs = []string{"supvisors", "device", "agent"}

// Rest is a listener for REST clients: a section [rest] or [rest:name].
type Rest struct {
	// Server is its address, its credentials, those of the first [inet_http_server] when it has none of its own, and its TLS files.
	Server  InetServer
	Socket  string   // absolute path of a Unix socket, in place of the address; "" for none
	APIs    []string // what it serves
	Prefix  string   // of all paths, such as /api; "" for none
	Rich    bool     // faults have statuses of their own (fault_status = rich)
	Origins []string // of other sites whose pages may act (cors_origins)
	Metrics bool     // serves /metrics
	// TrustLoopback lets clients on this machine use the device and agent APIs without a key.
	TrustLoopback bool
	TrustAsked    bool   // it was asked for, and holds when there are users too
	StateDir      string // see Config.StateDir
	// Guarded says that other machines can reach the port and that it has no login: only users with a name can use it.
	Guarded  bool
	insecure bool
}

// rest reads the sections of REST.
func (l *loader) rest(c *Config) (all []Rest) {
	for _, name := range l.doc.Sections() {
		if name == "rest" || strings.HasPrefix(name, "rest:") {
			all = append(all, l.restServer(name, c.Inet))
		}
	}
	l.oneStateDir(all, c.Supervisord.StateDir)
	return all
}

// StateDir is where what must survive a restart is kept: an absolute path, "" when no section says.
func (c *Config) StateDir() string { return cmp.Or(c.Supervisord.StateDir, stateDir(c.Rest).StateDir) }

// stateDir returns the listener whose state_dir counts: [rest], or else the first one with a state_dir.
func stateDir(all []Rest) (r Rest) {
	for _, other := range all {
		if other.StateDir != "" && (r.StateDir == "" || other.Server.Section == "rest") {
			r = other
		}
	}
	return r
}

// oneStateDir warns of several state directories: a node has one.
func (l *loader) oneStateDir(all []Rest, dir string) {
	counts := stateDir(all)
	if dir != "" {
		counts = Rest{Server: InetServer{Section: "supervisord"}, StateDir: dir}
	}
	for _, r := range all {
		if r.StateDir != "" && r.StateDir != counts.StateDir {
			name := r.Server.Section
			v, _ := l.doc.Lookup(name, "state_dir")
			l.warn(Problem{
				Pos:     v.Pos,
				Section: name,
				Key:     "state_dir",
				Text: fmt.Sprintf("%s is ignored: a node has one state_dir, and the one of [%s] is %s", r.StateDir,
					counts.Server.Section, counts.StateDir),
			})
		}
	}
}

// options returns the options of a [rest] section beside those of its login.
func (r *Rest) options(s *section) []option {
	return slices.Concat([]option{
		{
			name:  "port",
			value: defaultRest,
			text:  "host:port, or the path of a Unix socket",
			field: part{
				write: func(text string) (err error) {
					if strings.HasPrefix(text, "/") || strings.HasPrefix(text, "~") {
						r.Server.Host = ""
						r.Server.Port = 0
						r.Socket, err = s.ownFile(text)
						return err
					}
					return r.Server.setAddress(text)
				},
				read: func() any { return r.Server.Port },
			},
		},
	}, r.Server.protection(s), []option{
		row("insecure", "false", "let other machines use the port without a login", &r.insecure, ini.Bool),
		row("apis", "supvisors", "the interfaces that the port serves: supvisors, device and agent", &r.APIs,
			oneOrMore(restAPIs)),
		row("prefix", "/api", "e.g. the prefix of all paths, for a proxy", &r.Prefix, parsePrefix),
		row("fault_status", "compat", "compat, or rich, which answers faults with specific HTTP statuses", &r.Rich,
			either("compat", "rich")),
		row("cors_origins", "https://ops.example.com", "e.g. sites whose web pages can call the port", &r.Origins,
			parseOrigins),
		row("metrics", "false", "also serve /metrics", &r.Metrics, ini.Bool),
		row("trust_loopback", "false",
			"e.g. root and the user of the daemon need no key for device and agent; true by default for a local port without a login",
			&r.TrustLoopback, ini.Bool),
		row("state_dir", "/var/lib/supvisors", "e.g. as in [supervisord], which is the better place", &r.StateDir,
			s.ownFile),
	})
}

func (l *loader) restServer(name string, inet []InetServer) Rest {
	s := l.section(name)
	r := Rest{Server: InetServer{Section: name, Pos: s.pos()}}
	s.login(&r.Server.Login)
	s.read(r.options(s))
	s.checkTLS(&r.Server)
	if r.Server.Username == "" && len(inet) > 0 && r.Socket == "" {
		r.Server.Login = inet[0].Login
	}
	open := r.Socket == "" && r.Server.Username == ""
	r.Guarded = open && !r.insecure && !isLoopback(r.Server.Host)
	if r.Guarded && len(l.named("user:")) == 0 {
		s.failAt(s.place("port"), "port",
			"others than this machine can reach it, so it needs a username and a password, or insecure=true")
	}
	_, r.TrustAsked = s.lookup("trust_loopback")
	if !r.TrustAsked {
		r.TrustLoopback = open && isLoopback(r.Server.Host)
	}
	return r
}

// serves reports whether any listener has an API.
func serves(rest []Rest, api string) bool {
	return slices.ContainsFunc(rest, func(r Rest) bool { return slices.Contains(r.APIs, api) })
}

// isLoopback reports whether only this machine can reach a host address.
func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}
	addr, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && addr.Unmap().IsLoopback()
}

func oneOf(words ...string) func(string) (string, error) {
	return func(s string) (string, error) {
		if word := strings.ToLower(s); slices.Contains(words, word) {
			return word, nil
		}
		return "", fmt.Errorf("%s is not one of %s", ini.Repr(s), strings.Join(words, ", "))
	}
}

// either reads one of two words, and reports whether it is the second.
func either(no, yes string) func(string) (bool, error) {
	parse := oneOf(no, yes)
	return func(s string) (bool, error) {
		word, err := parse(s)
		return word == yes, err
	}
}

// oneOrMore reads a list of words.
func oneOrMore(words []string) func(string) ([]string, error) {
	one := oneOf(words...)
	return func(s string) (list []string, err error) {
		for item := range strings.SplitSeq(s, ",") {
			word, err := one(strings.TrimSpace(item))
			if err != nil {
				return nil, err
			}
			if !slices.Contains(list, word) {
				list = append(list, word)
			}
		}
		return list, nil
	}
}

func parsePrefix(s string) (string, error) {
	s = strings.TrimRight(s, "/")
	if s != "" && (s[0] != '/' || strings.Contains(s, "//") || strings.ContainsAny(s, "?#% ")) {
		return "", fmt.Errorf("%s is not a path like /api", ini.Repr(s))
	}
	return s, nil
}

func parseOrigins(s string) (list []string, err error) {
	for item := range strings.SplitSeq(s, ",") {
		item = strings.TrimSpace(item)
		u, err := url.Parse(item)
		if err != nil || u.Host == "" || u.Scheme+"://"+u.Host != item {
			return nil, fmt.Errorf("%s is not an origin like https://ops.example.com", ini.Repr(item))
		}
		list = append(list, item)
	}
	return list, nil
}
