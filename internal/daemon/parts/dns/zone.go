package dns

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/supvisors/supvisors/internal/cluster/discovery"
)

// zone answers the DNS queries for one domain. For a service named web it serves these names:
//
//	web.DOMAIN          A, AAAA, SRV
//	_web._tcp.DOMAIN    SRV
//	LABEL.web.DOMAIN    A or AAAA of one endpoint; the target of its SRV
//
// DOMAIN itself has SOA and NS, which name this node as ns.dns.DOMAIN. No endpoint has the label ns.
type zone struct {
	domain   string // domain is in lower case and ends with a dot.
	ttl      uint32 // ttl is the TTL of the records in a positive answer, in seconds.
	snapshot func() *discovery.Snapshot
}

// ServeDNS implements dns.Handler. The server passes on only messages with one question.
func (z *zone) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	reply := new(dns.Msg).SetReply(query)
	maxSize := dns.MinMsgSize
	edns := query.IsEdns0()
	switch {
	case query.Opcode != dns.OpcodeQuery:
		reply.Rcode = dns.RcodeNotImplemented
	case len(query.Question) != 1: // The header announced one question, but the message has none.
		reply.Rcode = dns.RcodeFormatError
	case edns != nil && edns.Version() != 0:
		reply.Rcode = dns.RcodeBadVers
	default:
		z.resolve(reply, query.Question[0])
	}
	if edns != nil {
		maxSize = min(int(edns.UDPSize()), maxDatagram)
		reply.SetEdns0(maxDatagram, false)
	}
	if w.LocalAddr().Network() == "tcp" {
		maxSize = dns.MaxMsgSize
	}
	answers := len(reply.Answer)
	reply.Truncate(maxSize)
	reply.Truncated = len(reply.Answer) < answers // Missing additional records do not count (RFC 2181, section 9).
	_ = w.WriteMsg(reply)                         // An error means that the client has disconnected.
}

// maxDatagram is the largest response over UDP, in bytes. It fits every IPv6 link unfragmented, and keeps the server
// from amplifying queries with a forged sender. A client gets a longer response over TCP.
const maxDatagram = 1232

func (z *zone) resolve(reply *dns.Msg, q dns.Question) {
	name := strings.ToLower(q.Name)
	if !dns.IsSubDomain(z.domain, name) || q.Qclass != dns.ClassINET || q.Qtype == dns.TypeAXFR ||
		q.Qtype == dns.TypeIXFR {
		reply.Rcode = dns.RcodeRefused
		return
	}
	snapshot := z.snapshot()
	labels := dns.SplitDomainName(strings.TrimSuffix(name, z.domain))
	exists := z.lookUp(reply, q, labels, snapshot)
	if len(reply.Answer) == 0 && isUnknown(labels, exists, snapshot) {
		reply.Rcode = dns.RcodeServerFailure
		return
	}
	reply.Authoritative = true
	if !exists {
		reply.Rcode = dns.RcodeNameError
	}
	for _, r := range slices.Concat(reply.Answer, reply.Extra) {
		r.Header().Ttl = z.ttl
	}
	rand.Shuffle(len(reply.Answer), func(i, j int) {
		reply.Answer[i], reply.Answer[j] = reply.Answer[j], reply.Answer[i]
	})
	if len(reply.Answer) == 0 {
		reply.Ns = []dns.RR{z.soaRecord()}
	}
}

// serverLabels is the DNS name of this name server, relative to the domain.
const serverLabels = "ns.dns"

// isUnknown reports whether a negative answer for a name could be wrong because a peer is unreachable.
func isUnknown(labels []string, exists bool, s *discovery.Snapshot) bool {
	switch {
	case len(labels) == 1 && labels[0] != "_tcp":
		return s.IsUnknown(labels[0])
	case len(labels) == 2 && labels[1] == "_tcp":
		return s.IsUnknown(strings.TrimPrefix(labels[0], "_"))
	case len(labels) == 2:
		return !exists && s.MayLack(labels[1])
	}
	return false
}

// matches reports whether a question asks for records of a type.
func matches(q dns.Question, kind uint16) bool { return q.Qtype == kind || q.Qtype == dns.TypeANY }

// lookUp adds the records for a name to reply, and reports whether the name exists. labels is the name relative
// to the domain.
func (z *zone) lookUp(reply *dns.Msg, q dns.Question, labels []string, s *discovery.Snapshot) (exists bool) {
	var endpoints []discovery.Endpoint
	switch {
	case len(labels) == 0:
		if matches(q, dns.TypeSOA) {
			reply.Answer = append(reply.Answer, z.soaRecord())
		}
		if matches(q, dns.TypeNS) {
			reply.Answer = append(reply.Answer, &dns.NS{Hdr: recordHeader(q.Name, dns.TypeNS), Ns: z.serverName()})
			reply.Extra = append(reply.Extra, addressRecord(z.serverName(), s.Address))
		}
		return true
	// The name _tcp must exist, or a resolver that queries label by label would give up.
	case len(labels) == 1 && labels[0] == "_tcp":
		return true
	case strings.Join(labels, ".") == serverLabels:
		reply.Answer = addressRecords(q, []discovery.Endpoint{{Address: s.Address}})
		return true
	case len(labels) == 1:
		endpoints, exists = s.Services[labels[0]]
		endpoints = s.PreferResponsive(endpoints)
		exists = exists || labels[0] == "dns" // The name dns exists because it is the parent of ns.dns.
		reply.Answer = addressRecords(q, endpoints)
	case len(labels) == 2 && labels[1] == "_tcp" && labels[0][0] == '_':
		endpoints, exists = s.Services[labels[0][1:]]
		endpoints = s.PreferResponsive(endpoints)
	case len(labels) == 2:
		for _, e := range s.Services[labels[1]] {
			if endpointLabel(e) == labels[0] {
				reply.Answer = addressRecords(q, []discovery.Endpoint{e})
				return true
			}
		}
	}
	if matches(q, dns.TypeSRV) {
		for _, e := range endpoints {
			target := endpointLabel(e) + "." + e.Service + "." + z.domain
			reply.Answer = append(reply.Answer, &dns.SRV{
				Hdr:      recordHeader(q.Name, dns.TypeSRV),
				Priority: 1,
				Weight:   1,
				Port:     uint16(e.Port),
				Target:   target,
			})
			ofTarget := dns.Question{Name: target, Qtype: dns.TypeANY}
			reply.Extra = append(reply.Extra, addressRecords(ofTarget, []discovery.Endpoint{e})...)
		}
	}
	return exists
}

func (z *zone) serverName() string { return serverLabels + "." + z.domain }

// addressRecords returns one A or AAAA record for each distinct endpoint address that matches the type of the
// question.
func addressRecords(q dns.Question, endpoints []discovery.Endpoint) (records []dns.RR) {
	seen := map[string]bool{}
	for _, e := range endpoints {
		for _, ip := range append(e.OtherAddresses.Names(), e.Address) {
			if r := addressRecord(q.Name, ip); !seen[ip] && matches(q, r.Header().Rrtype) {
				records = append(records, r)
			}
			seen[ip] = true
		}
	}
	return records
}

func addressRecord(name, text string) dns.RR {
	ip := net.ParseIP(text)
	if ip.To4() != nil {
		return &dns.A{Hdr: recordHeader(name, dns.TypeA), A: ip}
	}
	return &dns.AAAA{Hdr: recordHeader(name, dns.TypeAAAA), AAAA: ip}
}

// endpointLabel returns a DNS label for an endpoint that is the same on all nodes. It is a hash, because node
// and process names may contain characters that DNS does not allow.
func endpointLabel(e discovery.Endpoint) string {
	hash := fnv.New64a()
	fmt.Fprintf(hash, "%s\x00%s\x00%d", e.Node, e.Name, e.Port)
	return fmt.Sprintf("%016x", hash.Sum64())
}

// recordHeader returns a record header with a TTL of 0. Negative answers keep that TTL, so that resolvers do
// not cache the absence of a service.
func recordHeader(name string, kind uint16) dns.RR_Header {
	return dns.RR_Header{Name: name, Rrtype: kind, Class: dns.ClassINET}
}

func (z *zone) soaRecord() dns.RR {
	return &dns.SOA{
		Hdr:     recordHeader(z.domain, dns.TypeSOA),
		Ns:      z.serverName(),
		Mbox:    "hostmaster." + z.domain,
		Serial:  1,
		Refresh: 3600,
		Retry:   600,
		Expire:  86400,
	}
}
