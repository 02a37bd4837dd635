package config

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// readServices reads the service option. It must run after readSockets, because the first TCP socket supplies
// the default port of a process without the port option.
func (s *section) readServices(spec *process.Spec) {
	s.readGiven([]option{newOption("service", "", "", &spec.Services, func(text string) ([]process.Service, error) {
		return process.ParseServices(text, cmp.Or(assignedPort(spec), firstPort(spec.Sockets)))
	})})
}

// firstPort returns the port of the first TCP socket, or 0 if there is none.
func firstPort(sockets []process.Socket) (port int) {
	for _, s := range sockets {
		if _, digits, err := net.SplitHostPort(s.Address); err == nil && s.Network != "unix" {
			port, _ = strconv.Atoi(digits) // The port was validated when the socket was parsed.
			break
		}
	}
	return port
}

// parseServiceAddress parses the IP address that a node advertises to the clients of its services.
func parseServiceAddress(text string) (string, error) {
	addr, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil || addr.IsUnspecified() || addr.Zone() != "" {
		return "", fmt.Errorf("%s is not the IP address of a host: write it as 10.0.0.2 or fd00::2", ini.Repr(text))
	}
	return addr.Unmap().String(), nil
}

// DNS is the [dns_server] section. An empty Host means all addresses.
type DNS struct {
	Host string
	Port int
	// Domain is in lower case and has no leading or trailing dot.
	Domain string
	// TTL is the time for which resolvers may cache a response, in seconds.
	TTL int
}

const dnsSection = "dns_server"

func (d *DNS) options(*section) []option {
	setAddress := func(text string) (err error) {
		d.Host, d.Port, err = hostport.Parse(text)
		return err
	}
	return []option{
		{
			name:  "port",
			value: "127.0.0.1:8600",
			text:  "the UDP and TCP address to listen on: host:port, or *:port for all addresses",
			field: funcField{write: setAddress, read: func() any { return d.Port }},
		},
		newOption("domain", "service.supvisors", "the DNS domain of services: the service web resolves as web.DOMAIN",
			&d.Domain, parseDomain),
		newOption("ttl", "0", "seconds for which a resolver may cache a response",
			&d.TTL, timespec.WithUnits(parseTTL)),
	}
}

func (l *loader) readDNS() *DNS {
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
		return 0, fmt.Errorf("%s is not a valid TTL: use a whole number of seconds from 0 to %d", ini.Repr(text), maxTTL)
	}
	return seconds, nil
}

// maxDomain limits the length of the DNS domain, so that the longest endpoint name still fits in front of it.
const maxDomain = 120

func parseDomain(text string) (string, error) {
	domain := strings.ToLower(strings.Trim(text, "."))
	for label := range strings.SplitSeq(domain, ".") {
		if label == "" || len(label) > 63 || len(domain) > maxDomain ||
			strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return "", fmt.Errorf("%s is not a domain: use at most %d letters, digits, hyphens and dots", ini.Repr(text),
				maxDomain)
		}
	}
	return domain, nil
}

// Template is a [template:name] section. It describes a file that the daemon generates from service endpoints.
type Template struct {
	// Name is APP:NAME in an app.
	Name string
	App  process.App
	// Source and Target are the absolute paths of the template and of the generated file.
	Source, Target string
	// Check is an optional command that validates the generated file.
	Check string
	Pos   ini.Position
}

// Section returns the name of the template's section in its file.
func (t *Template) Section() string { return "template:" + strings.TrimPrefix(t.Name, t.App.Name+":") }

func (t *Template) options(s *section) []option {
	return []option{
		newOption("source", "upstreams.tmpl", "the template file, in the syntax of Go's text/template",
			&t.Source, s.resolvePath).required(),
		newOption("target", "/etc/nginx/conf.d/upstreams.conf", "the file to write",
			&t.Target, s.resolvePath).required(),
		newOption("check", "/usr/sbin/nginx -t",
			"a command that validates the new file; if the command fails, the previous file is restored",
			&t.Check, process.ParseCommand).withoutDefault(),
	}
}

func (l *loader) readTemplates() (all []Template) {
	writers := map[string]string{}
	for _, section := range l.sectionsWithPrefix("template:") {
		s := l.section(section)
		t := Template{Name: sectionName(section), Pos: s.pos()}
		s.read(t.options(s))
		switch {
		case t.Source == "" || t.Target == "":
			s.fail("source and target are required in " + section)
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
