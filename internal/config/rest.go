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

// defaultRest is the listen address of a [rest] section without a port option.
const defaultRest = "127.0.0.1:5000"

// restAPIs lists the APIs that a REST listener can serve.
var restAPIs = []string{"supvisors", "device", "agent"}

// Rest is a [rest] or [rest:name] section, which describes a listener for REST clients.
type Rest struct {
	// Server holds the address, TLS files and credentials. A TCP listener without credentials inherits those of
	// the first [inet_http_server].
	Server InetServer
	// Socket, if not empty, is the absolute path of a Unix socket that replaces the TCP address.
	Socket string
	// APIs lists the APIs that the listener serves: supvisors, device or agent.
	APIs []string
	// Prefix is an optional prefix of all URL paths, such as /api.
	Prefix string
	// Rich is true for fault_status=rich, which maps RPC faults to specific HTTP status codes.
	Rich bool
	// Origins lists the origins that may send cross-origin (CORS) requests.
	Origins []string
	// Metrics makes the listener serve /metrics.
	Metrics bool
	// TrustLoopback lets clients on this machine use the device and agent APIs without a key.
	TrustLoopback bool
	// TrustAsked is true if trust_loopback is set explicitly. TrustLoopback then applies even if user accounts
	// exist.
	TrustAsked bool
	// StateDir is the state_dir option of this section. Use Config.StateDir for the effective directory.
	StateDir string
	// Guarded is true if other machines can reach the port and it has no credentials of its own. Only named
	// user accounts can then use it.
	Guarded  bool
	insecure bool
}

// readRestServers reads all [rest] and [rest:name] sections.
func (l *loader) readRestServers(c *Config) (all []Rest) {
	for _, name := range l.doc.Sections() {
		if name == "rest" || strings.HasPrefix(name, "rest:") {
			all = append(all, l.readRestServer(name, c.Inet, c.Supvisors))
		}
	}
	l.warnAboutExtraStateDirs(all, c.Supervisord.StateDir)
	return all
}

// StateDir returns the absolute path of the directory for persistent state, or "" if no section sets state_dir.
func (c *Config) StateDir() string {
	return cmp.Or(c.Supervisord.StateDir, restWithStateDir(c.Rest).StateDir)
}

// restWithStateDir returns the REST listener whose state_dir applies: [rest] if it sets one, otherwise the
// first that does.
func restWithStateDir(all []Rest) (r Rest) {
	for _, other := range all {
		if other.StateDir != "" && (r.StateDir == "" || other.Server.Section == "rest") {
			r = other
		}
	}
	return r
}

// warnAboutExtraStateDirs warns about state_dir options that are ignored, because a node has only one state
// directory.
func (l *loader) warnAboutExtraStateDirs(all []Rest, dir string) {
	effective := restWithStateDir(all)
	if dir != "" {
		effective = Rest{Server: InetServer{Section: "supervisord"}, StateDir: dir}
	}
	for _, r := range all {
		if r.StateDir != "" && r.StateDir != effective.StateDir {
			name := r.Server.Section
			v, _ := l.doc.Lookup(name, "state_dir")
			l.warn(Problem{
				Pos:     v.Pos,
				Section: name,
				Key:     "state_dir",
				Text: fmt.Sprintf("%s is ignored: a node has one state_dir, and [%s] already sets it to %s", r.StateDir,
					effective.Server.Section, effective.StateDir),
			})
		}
	}
}

// options returns the options of a [rest] section, except for the login options.
func (r *Rest) options(s *section) []option {
	security := r.Server.securityOptions(s)
	// No node calls a REST port, so ca_certs only causes a warning there, and the manual omits it.
	security[slices.IndexFunc(security, func(o option) bool { return o.name == "ca_certs" })].text = ""
	return slices.Concat([]option{
		{
			name:  "port",
			value: defaultRest,
			text:  "the address to listen on: host:port, or the path of a Unix socket",
			field: funcField{
				write: func(text string) (err error) {
					if strings.HasPrefix(text, "/") || strings.HasPrefix(text, "~") {
						r.Server.Host = ""
						r.Server.Port = 0
						r.Socket, err = s.resolvePath(text)
						return err
					}
					return r.Server.setAddress(text)
				},
				read: func() any { return r.Server.Port },
			},
		},
	}, security, []option{
		newOption("insecure", "false", "let other machines use the port without a login", &r.insecure, ini.Bool),
		newOption("apis", "supvisors", "the APIs that the port serves: any of supvisors, device and agent",
			&r.APIs, wordListParser(restAPIs)),
		newOption("prefix", "/api", "a prefix for all URL paths, for use behind a reverse proxy",
			&r.Prefix, parsePrefix).withoutDefault(),
		newOption("fault_status", "compat",
			"the HTTP status of RPC faults: compat (always 400) or rich (a specific status, such as 404)",
			&r.Rich, eitherParser("compat", "rich")),
		newOption("cors_origins", "https://ops.example.com",
			"the origins whose web pages may send cross-origin (CORS) requests",
			&r.Origins, parseOrigins).withoutDefault(),
		newOption("metrics", "false", "also serve /metrics", &r.Metrics, ini.Bool),
		newOption("trust_loopback", "false",
			"let root and the daemon's user on this host call the device and agent APIs without a key",
			&r.TrustLoopback, ini.Bool).
			defaultingTo("true for a loopback port without a login or users, otherwise false"),
		newOption("state_dir", "/var/lib/supvisors",
			"the same as state_dir in [supervisord], which takes precedence",
			&r.StateDir, s.resolvePath).withoutDefault(),
	})
}

func (l *loader) readRestServer(name string, inet []InetServer, cluster *Supvisors) Rest {
	s := l.section(name)
	r := Rest{Server: InetServer{Section: name, Pos: s.pos()}}
	s.readLogin(&r.Server.Login)
	s.read(r.options(s))
	s.checkTLS(&r.Server)
	if r.Server.Username == "" && len(inet) > 0 && r.Socket == "" {
		r.Server.Login = inet[0].Login
		if _, given := s.lookup("tokens_only"); !given {
			r.Server.TokensOnly = inet[0].TokensOnly
		}
	}
	if r.Socket == "" {
		l.applyLoginDefault(&r.Server, cluster)
	} else if r.Server.TokensOnly {
		s.failAt(s.optionPos("tokens_only"), "tokens_only", "it applies only to TCP ports: remove it, "+
			"because file permissions protect a Unix socket")
	}
	open := r.Socket == "" && r.Server.Username == ""
	r.Guarded = open && !r.insecure && !isLoopback(r.Server.Host)
	if r.Guarded && !r.Server.TokensOnly && !l.doc.Has(proxyLoginSection) && len(l.sectionsWithPrefix("user:")) == 0 {
		s.failAt(s.optionPos("port"), "port",
			"other machines can reach this port, so it needs a username and a password, or insecure=true")
	}
	_, r.TrustAsked = s.lookup("trust_loopback")
	if !r.TrustAsked {
		r.TrustLoopback = open && isLoopback(r.Server.Host)
	}
	return r
}

// servesAPI reports whether any REST listener serves the named API.
func servesAPI(rest []Rest, api string) bool {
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

func wordParser(words ...string) func(string) (string, error) {
	return func(s string) (string, error) {
		if word := strings.ToLower(s); slices.Contains(words, word) {
			return word, nil
		}
		return "", fmt.Errorf("%s is not one of %s", ini.Repr(s), strings.Join(words, ", "))
	}
}

// eitherParser returns a parser that accepts two words, and yields false for the first and true for the second.
func eitherParser(no, yes string) func(string) (bool, error) {
	parse := wordParser(no, yes)
	return func(s string) (bool, error) {
		word, err := parse(s)
		return word == yes, err
	}
}

// wordListParser returns a parser for a comma-separated list of the given words. The parser removes duplicates.
func wordListParser(words []string) func(string) ([]string, error) {
	one := wordParser(words...)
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
