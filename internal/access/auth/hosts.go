package auth

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
	"github.com/supvisors/supvisors/internal/config"
)

// fqdnTimeout limits the DNS lookup of this host's fully qualified name.
const fqdnTimeout = 2 * time.Second

// KnownHosts lists the host names that a browser may use for a port that requires no login. It prevents DNS
// rebinding, in which an attacker's site points its own name at this machine. The browser then treats the
// requests as same-origin, and only their Host header reveals the attack.
type KnownHosts struct {
	// Names holds the host names of this node and its peers, in lower case.
	Names []string
	// Allowed holds the names from the option allowed_hosts. A leading "*" matches any prefix.
	Allowed []string
	Log     *slog.Logger

	warnings loglimit.Limiter
}

// HostsOf returns the names of this host and the host names of all configured nodes, in lower case.
func HostsOf(cfg *config.Config) []string {
	names := HostNames()
	if cfg.Supvisors != nil {
		for _, i := range cfg.Supvisors.Instances {
			names = append(names, strings.ToLower(i.Host))
		}
	}
	return names
}

// HostNames returns "localhost" and the system's host name, in lower case.
func HostNames() []string {
	names := []string{"localhost"}
	if name, err := os.Hostname(); err == nil {
		names = append(names, strings.ToLower(name))
	}
	return names
}

// checkHost returns a rejection if the Host header of r is not an allowed name, and nil otherwise.
func (k *KnownHosts) checkHost(r *http.Request) *rejection {
	host := hostOnly(r.Host)
	if k.isAllowed(host) {
		return nil
	}
	k.warnings.Warn(k.Log, "browser refused: the host is not a name of this node", "host", host, "remote", r.RemoteAddr)
	return &rejection{
		status: http.StatusForbidden,
		reason: "the host " + host + " is not a known name of this node: give this port a username and a password, " +
			"or add the name to allowed_hosts in its [inet_http_server] section",
	}
}

func hostOnly(hostport string) string {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = strings.Trim(hostport, "[]")
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// isAllowed reports whether a browser may use the host name. It accepts the names of this node and its peers,
// the names in allowed_hosts, and names that an attacker cannot register: IP addresses, names without a dot,
// and subdomains of localhost.
func (k *KnownHosts) isAllowed(host string) bool {
	if net.ParseIP(host) != nil || !strings.Contains(host, ".") || strings.HasSuffix(host, ".localhost") ||
		slices.Contains(k.Names, host) {
		return true
	}
	for _, allowed := range k.Allowed {
		suffix, isWildcard := strings.CutPrefix(allowed, "*")
		if host == allowed || isWildcard && strings.HasSuffix(host, suffix) {
			return true
		}
	}
	return host == fqdn()
}

// fqdn returns the fully qualified name of this host, or "" if the lookup fails. It looks the name up only
// once.
var fqdn = sync.OnceValue(func() string {
	name, err := os.Hostname()
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), fqdnTimeout)
	defer cancel()
	full, err := net.DefaultResolver.LookupCNAME(ctx, name)
	if err != nil {
		return ""
	}
	return strings.ToLower(strings.TrimSuffix(full, "."))
})
