package config

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

const proxyLoginSection = "proxy_login"

// ProxyLogin is the [proxy_login] section, which lets a reverse proxy say who the user of a request is.
type ProxyLogin struct {
	// Trusted holds the networks from which the proxy connects. A single address is a network of one host.
	Trusted []netip.Prefix
	// Secret is the value that the proxy must send in the header Proxy-Secret. It is empty without secret_file,
	// and the proxy then cannot log in any user.
	Secret                   secret.String
	UserHeader, GroupsHeader string
	// Admin, Operate and Read list the groups that have each role. "*" stands for every user.
	Admin, Operate, Read []string
}

func (p *ProxyLogin) options(s *section) []option {
	return []option{
		newOption("trusted", "10.0.0.7", "the addresses and networks of the proxy, separated by commas",
			&p.Trusted, parseTrustedNetworks).required(),
		newOption("secret_file", "proxy.secret",
			"a file with the value that the proxy must send in the Proxy-Secret header; single sign-on is off without it",
			&p.Secret, s.readSecret).withoutDefault(),
		newOption("user_header", "Remote-User", "the header with the name of the user", &p.UserHeader, parseHeaderName),
		newOption("groups_header", "Remote-Groups", "the header with the groups of the user, separated by commas or vertical bars",
			&p.GroupsHeader, parseHeaderName),
		newOption("admin", "ops", "the groups that have the role admin", &p.Admin, parseProxyGroups).withoutDefault(),
		newOption("operate", "developers", "the groups that have the role operate", &p.Operate, parseProxyGroups).
			withoutDefault(),
		newOption("read", "*", "the groups that have the role read; * matches every user",
			&p.Read, parseProxyGroups).withoutDefault(),
	}
}

// readProxyLogin returns nil if there is no [proxy_login] section.
func (l *loader) readProxyLogin() *ProxyLogin {
	if !l.doc.Has(proxyLoginSection) {
		return nil
	}
	s, p := l.section(proxyLoginSection), new(ProxyLogin)
	s.read(p.options(s))
	if _, given := s.lookup("trusted"); !given {
		s.fail("the option trusted is missing: set it to the address from which the proxy connects")
	}
	// An unknown option is an error here, because a misspelled user_header would let clients choose their names.
	for _, key := range l.doc.Keys(s.name) {
		if !IsOption(s.name, key) && !isFromDefaultSection(l.doc, key, s.optionPos(key)) {
			s.failWith(s.optionPos(key), key, ini.Errorf(ini.KindUnknownOption, "unknown option"))
		}
	}
	return p
}

func parseTrustedNetworks(text string) (networks []netip.Prefix, err error) {
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if addr, err := netip.ParseAddr(item); err == nil {
			networks = append(networks, netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen()))
			continue
		}
		network, err := netip.ParsePrefix(item)
		if err != nil {
			return nil, fmt.Errorf("%q is neither an IP address nor a network such as 10.0.0.0/24", item)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

func parseHeaderName(text string) (string, error) {
	if text == "" || strings.Trim(strings.ToLower(text), "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
		return "", errors.New("the name of a header consists of letters, digits, - and _")
	}
	return text, nil
}

// parseProxyGroups splits only at commas, because the name of a group may contain spaces.
func parseProxyGroups(text string) (groups []string, err error) {
	for item := range strings.SplitSeq(text, ",") {
		if group := strings.TrimSpace(item); group != "" {
			groups = append(groups, group)
		}
	}
	return groups, nil
}
