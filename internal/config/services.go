package config

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// services reads what a process offers, after its sockets.
func (s *section) services(spec *process.Spec) {
	s.readGiven([]option{row("service", "", "", &spec.Services, func(text string) ([]process.Service, error) {
		return process.ParseServices(text, firstPort(spec.Sockets))
	})})
}

// firstPort returns the port of the first TCP socket, 0 for none.
func firstPort(sockets []process.Socket) (port int) {
	for _, s := range sockets {
		if _, digits, err := net.SplitHostPort(s.Address); err == nil && s.Network != "unix" {
			port, _ = strconv.Atoi(digits) // it was written as a number
			break
		}
	}
	return port
}

// parseServiceAddress reads the IP address that a node tells the clients of its services.
func parseServiceAddress(text string) (string, error) {
	addr, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil || addr.IsUnspecified() || addr.Zone() != "" {
		return "", fmt.Errorf("%s is no IP address of a host: write it as 10.0.0.2 or fd00::2", ini.Repr(text))
	}
	return addr.Unmap().String(), nil
}

// DNS is the section [dns_server]. Host "" stands for all addresses.
type DNS struct {
	Host   string
	Port   int
	Domain string // in lower case, without a dot at either end
	TTL    int    // in seconds
}

const dnsSection = "dns_server"

func (d *DNS) options(*section) []option {
	setAddress := func(text string) (err error) {
		d.Host, d.Port, err = inetAddress(text)
		return err
	}
	return []option{
		{
			name:  "port",
			value: "127.0.0.1:8600",
			text:  "host:port for UDP and TCP, or *:port for all addresses",
			field: part{write: setAddress, read: func() any { return d.Port }},
		},
		row("domain", "service.supvisors", "the service web is web.DOMAIN", &d.Domain, parseDomain),
		row("ttl", "0", "seconds for which a resolver may keep an answer", &d.TTL, parseTTL),
	}
}

func (l *loader) dns() *DNS {
	if !l.doc.Has(dnsSection) {
		return nil
	}
	s, d := l.section(dnsSection), new(DNS)
	s.read(d.options(s))
	return d
}

// maxTTL is one day, in seconds.
const maxTTL = 86400

func parseTTL(text string) (int, error) {
	seconds, err := strconv.Atoi(text)
	if err != nil || seconds < 0 || seconds > maxTTL {
		return 0, fmt.Errorf("%s is no TTL: use a whole number of seconds from 0 to %d", ini.Repr(text), maxTTL)
	}
	return seconds, nil
}

// maxDomain leaves room for the longest name of an endpoint below it.
const maxDomain = 120

func parseDomain(text string) (string, error) {
	domain := strings.ToLower(strings.Trim(text, "."))
	for label := range strings.SplitSeq(domain, ".") {
		if label == "" || len(label) > 63 || len(domain) > maxDomain ||
			strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return "", fmt.Errorf("%s is no domain: use at most %d letters, digits, hyphens and dots", ini.Repr(text),
				maxDomain)
		}
	}
	return domain, nil
}

// Template is a file that the daemon writes from the endpoints of services: a section [template:name].
type Template struct {
	Name           string
	Source, Target string // absolute
	Check          string // a command line; "" for none
	Pos            ini.Position
}

func (t *Template) options(s *section) []option {
	return []option{
		row("source", "upstreams.tmpl", "e.g. needed; the template, in the language of Go's text/template", &t.Source,
			s.ownFile),
		row("target", "/etc/nginx/conf.d/upstreams.conf", "e.g. needed; the file to write", &t.Target, s.ownFile),
		row("check", "/usr/sbin/nginx -t",
			"e.g. a command that judges the new file; if it fails, the former file comes back", &t.Check,
			process.ParseCommand),
	}
}

func (l *loader) templates() (all []Template) {
	writers := map[string]string{}
	for _, section := range l.named("template:") {
		s := l.section(section)
		t := Template{Name: sectionName(section), Pos: s.pos()}
		s.read(t.options(s))
		switch {
		case t.Source == "" || t.Target == "":
			s.fail("source and target are needed in " + section)
		case t.Source == t.Target:
			s.fail("the target would replace the source in " + section + ": name another file")
		case writers[t.Target] != "":
			s.fail(fmt.Sprintf("%s and %s write the same target: remove one of them", writers[t.Target], section))
		}
		writers[t.Target] = section
		all = append(all, t)
	}
	return all
}
