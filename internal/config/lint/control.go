package lint

import (
	"context"
	"crypto/sha1" //nolint:gosec // Supervisor's way to write a password
	"encoding/hex"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// checkControl checks that the settings in [supervisorctl] let supervisorctl connect to the daemon.
func checkControl(_ context.Context, s *source) {
	ctl := s.section("supervisorctl")
	where, given := ctl.option("serverurl")
	_, written := s.doc.Lookup(ctl.name, "serverurl")
	servers := s.servers()
	switch {
	// Without the section, supervisorctl is unused or gets its address from -s. The loader reports an invalid
	// serverurl.
	case !s.doc.Has(ctl.name), written && !given:
		return
	case len(servers) == 0 && s.hasServer():
		return // The server's address is invalid, which the loader reports.
	case len(servers) == 0:
		ctl.note("serverurl",
			"supervisorctl cannot reach the daemon, because the configuration has no server: "+
				"add [unix_http_server] with file=")
		return
	}
	missing := ""
	if !given {
		where.Text = "http://localhost:9001"
		missing = "without serverurl "
	}
	e, other := s.findServer(where.Text, servers)
	switch {
	case other:
	case e == nil:
		ctl.warn("serverurl", "%ssupervisorctl calls %s, where this daemon does not listen: write serverurl=%s",
			missing, where.Text, servers[0].url())
	case e.path == "" && strings.HasPrefix(where.Text, "https") != e.isSecure():
		ctl.warn("serverurl", "[%s] does not speak %s: write serverurl=%s", e.name,
			strings.ToUpper(strings.SplitN(where.Text, ":", 2)[0]), e.url())
	default:
		ctl.checkCredentials(e)
	}
}

func (s *source) hasServer() bool {
	return slices.ContainsFunc(s.doc.Sections(), func(name string) bool {
		return strings.Contains(name, "_http_server")
	})
}

// findServer returns the configured server that a URL connects to, or nil. other is true if the URL names
// another host or cannot be parsed.
func (s *source) findServer(address string, servers []server) (e *server, other bool) {
	if path, isSocket := strings.CutPrefix(address, "unix://"); isSocket {
		path, _ = ini.Normalize(path)
		i := slices.IndexFunc(servers, func(e server) bool {
			return e.path != "" && resolveDirLinks(e.path) == resolveDirLinks(path)
		})
		if i < 0 {
			return nil, false
		}
		return &servers[i], false
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return nil, true
	}
	host := strings.ToLower(u.Hostname())
	port, _ := strconv.Atoi(u.Port())
	known := isLoopback(host) || host == strings.ToLower(s.Name)
	for i, e := range servers {
		if e.path == "" && e.port == port && (reaches(host, e.host) || !isLoopback(e.host) && !isLoopback(host)) {
			return &servers[i], false
		}
		known = known || e.path == "" && host == e.host
	}
	return nil, !known
}

// resolveDirLinks resolves symbolic links in the directory of a path, so that /var/run equals /run.
func resolveDirLinks(path string) string {
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}

// checkCredentials compares the user and password in [supervisorctl] with those of the server.
func (s *section) checkCredentials(e *server) bool {
	wanted, protected := e.option("username")
	user, given := s.option("username")
	password, _ := s.option("password")
	switch {
	case !protected:
		return false
	case !given:
		return s.note("username",
			"supervisorctl asks for the password, because [%s] requires a login: "+
				"set username and password here if scripts run supervisorctl",
			e.name)
	}
	for _, prefix := range []string{"", "read_only_"} {
		name, _ := e.option(prefix + "username")
		secret, ok := e.option(prefix + "password")
		switch {
		case !ok || name.Text != user.Text:
		case passwordMatches(password.Text, secret.Text):
			return false
		default:
			return s.warn("password", "[%s] has a different password for %s: use the same password in both sections",
				e.name, user.Text)
		}
	}
	return s.warn("username", "[%s] has a different user: write username=%s, with the same password", e.name, wanted.Text)
}

// passwordMatches reports whether the given password matches the server's password, which may be a {SHA} hash.
func passwordMatches(given, wanted string) bool {
	hash, ok := strings.CutPrefix(wanted, "{SHA}")
	if !ok {
		return given == wanted
	}
	sum := sha1.Sum([]byte(given)) //nolint:gosec // as above
	return strings.EqualFold(hash, hex.EncodeToString(sum[:]))
}
