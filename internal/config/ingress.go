package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/hostport"
)

const ingressSection = "ingress"

// DefaultACME is the directory of Let's Encrypt, the default certificate authority.
const DefaultACME = "https://acme-v02.api.letsencrypt.org/directory"

// nobodyID is the fallback user and group ID if the account "nobody" does not exist, as in many containers.
const nobodyID = 65534

// Ingress is the [ingress] section. A node without the section has the defaults.
type Ingress struct {
	// HTTP and HTTPS are addresses for net.Listen, or empty for none. An empty host means all IPv4 and IPv6 addresses.
	HTTP, HTTPS string
	// TrustedProxies lists the networks whose X-Forwarded-For and X-Forwarded-Proto headers the ingress believes.
	TrustedProxies []netip.Prefix
	// ACME is the URL of the directory of the certificate authority, or empty for none.
	ACME string
	// User runs the ingress if the daemon is root. It is empty for the default. See Account.
	User string
	// AccessLog is an absolute path, or empty for none.
	AccessLog string
}

func (g *Ingress) options(s *section) []option {
	return []option{
		newOption("http", "*:80", "the HOST:PORT at which the node serves the domains of apps over HTTP, or none",
			&g.HTTP, parseIngressAddress),
		newOption("https", "*:443", "the HOST:PORT for HTTPS, or none, which also turns off the redirect to HTTPS",
			&g.HTTPS, parseIngressAddress),
		newOption("trusted_proxies", "127.0.0.1,10.0.0.0/8",
			"addresses and networks of the reverse proxies that are trusted to report the client's address and scheme",
			&g.TrustedProxies, parseTrustedProxies).withoutDefault(),
		newOption("acme", DefaultACME, "the directory of the certificate authority, or none", &g.ACME, parseACME),
		newOption("user", "nobody", "the user that runs the ingress if the daemon is root; never root",
			&g.User, parseIngressUser).defaultingTo("nobody"),
		newOption("access_log", "/var/log/supvisors-access.log",
			"a file that gets one JSON line for each request, and is rotated like the log of a program",
			&g.AccessLog, func(text string) (string, error) { return parseAccessLog(text, s.here) }).withoutDefault(),
	}
}

// ChangedOptions returns the names of the options that have another value in next.
func (g *Ingress) ChangedOptions(next Ingress) []string {
	return differingOptions(g.options(blankSection()), next.options(blankSection()))
}

// Account returns the IDs with which a root daemon runs the ingress. Neither is 0.
func (g *Ingress) Account() (uid, gid int, err error) {
	if g.User != "" {
		return lookUpIngressUser(g.User)
	}
	uid, gid, err = lookUpIngressUser("nobody")
	if err != nil {
		return nobodyID, nobodyID, nil
	}
	return uid, gid, nil
}

func (l *loader) readIngress(c *Config) (g Ingress) {
	s := l.section(ingressSection)
	s.ignoresEmpty = true
	s.read(g.options(s))
	if g.HTTP != "" && g.HTTP == g.HTTPS {
		s.failAt(s.optionPos("https"), "https", "http has the same address: give each its own port")
	}
	if g.User != "" && g.User != c.Supervisord.User && !c.RunsAsRoot() {
		s.warnAt(s.optionPos("user"), "user",
			"it is ignored, because the daemon is not root: the ingress runs as the daemon's user")
	}
	return g
}

func isNone(text string) bool { return strings.EqualFold(text, "none") }

func parseIngressAddress(text string) (string, error) {
	if isNone(text) {
		return "", nil
	}
	host, port, err := hostport.Parse(text)
	if err != nil || strings.ContainsAny(host, "[]") {
		return "", fmt.Errorf("%s is not an address: use HOST:PORT, *:PORT for all addresses, or none", ini.Repr(text))
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), nil
}

func parseTrustedProxies(text string) (networks []netip.Prefix, err error) {
	for _, item := range splitItems(text) {
		network, err := netip.ParsePrefix(item)
		if address, addressErr := netip.ParseAddr(item); addressErr == nil {
			address = address.Unmap()
			network, err = address.Prefix(address.BitLen())
		}
		if err != nil || network.Addr().Is4In6() {
			return nil, fmt.Errorf("%s is not an IP address or network: write it as 10.0.0.1 or 10.0.0.0/8", ini.Repr(item))
		}
		networks = append(networks, network.Masked())
	}
	return networks, nil
}

func parseACME(text string) (string, error) {
	if isNone(text) {
		return "", nil
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return "", errors.New("the value is not an ACME directory: use an https:// URL without a login, or none")
	}
	return text, nil
}

func parseIngressUser(name string) (string, error) {
	_, _, err := lookUpIngressUser(name)
	return name, err
}

func lookUpIngressUser(name string) (uid, gid int, err error) {
	var account Release
	if _, err := account.setUser(name); err != nil {
		return 0, 0, err
	}
	if account.UID == 0 || account.GID == 0 {
		return 0, 0, fmt.Errorf("the ingress never runs as root or in its group: replace %s with a user such as nobody",
			ini.Repr(name))
	}
	return account.UID, account.GID, nil
}

// parseAccessLog resolves a relative path in the folder here.
func parseAccessLog(text, here string) (string, error) {
	if isNone(text) {
		return "", nil
	}
	path := ini.ExpandUser(text)
	if !filepath.IsAbs(path) {
		path = filepath.Join(here, path)
	}
	return path, nil
}
