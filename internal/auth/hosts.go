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

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/listener/loglimit"
)

// fqdnTimeout bounds the look-up of this host's full name.
const fqdnTimeout = 2 * time.Second

// KnownHosts are the names by which a browser may call a port that asks for no login. A page of another site can have its own name
// point to this machine (DNS rebinding): for the browser it is then the same site, and nothing but the Host of its requests shows it.
type KnownHosts struct {
	Names   []string // of this node and its peers, in lower case
	Allowed []string // allowed_hosts
	Log     *slog.Logger

	warnings loglimit.Limiter
}

// HostsOf returns the names that the configuration gives to this node and its peers.
func HostsOf(cfg *config.Config) []string {
	names := HostNames()
	if cfg.Supvisors != nil {
		for _, i := range cfg.Supvisors.Instances {
			names = append(names, strings.ToLower(i.Host))
		}
	}
	return names
}

// HostNames returns the names of this host.
func HostNames() []string {
	names := []string{"localhost"}
	if name, err := os.Hostname(); err == nil {
		names = append(names, strings.ToLower(name))
	}
	return names
}

// refuse refuses a browser that calls the port by another name.
func (k *KnownHosts) refuse(r *http.Request) *refusal {
	host := hostOnly(r.Host)
	if k.knows(host) {
		return nil
	}
	k.warnings.Warn(k.Log, "browser refused: the host is not a name of this node", "host", host, "remote", r.RemoteAddr)
	return &refusal{
		status: http.StatusForbidden,
		why: "the host " + host + " is not known to be this one: give this port a username and a password, or add " +
			"the name to allowed_hosts in its [inet_http_server] section",
	}
}

func hostOnly(hostport string) string {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = strings.Trim(hostport, "[]")
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// knows accepts what no other site can be called, the names of this node and its peers, and allowed_hosts.
func (k *KnownHosts) knows(host string) bool {
	if net.ParseIP(host) != nil || !strings.Contains(host, ".") || strings.HasSuffix(host, ".localhost") ||
		slices.Contains(k.Names, host) {
		return true
	}
	for _, allowed := range k.Allowed {
		below, all := strings.CutPrefix(allowed, "*")
		if host == allowed || all && strings.HasSuffix(host, below) {
			return true
		}
	}
	return host == fqdn()
}

// fqdn is the full name of this host, looked up when it is first needed; "" when it cannot be known.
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
