package dns

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"

	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// serveZone serves some services until the test ends, and returns the address.
func serveZone(t testing.TB) string {
	all := discovery.Services{"idle": nil, "web": {
		{Service: "web", Address: "10.0.0.1", Port: 80, Name: "a", Node: "n1"},
		{Service: "web", Address: "10.0.0.1", Port: 81, Name: "b", Node: "n1"},
		{Service: "web", Address: "fd00::2", Port: 80, Name: "größe.x", Node: "n 2"}}}
	for i := range 200 {
		all["many"] = append(all["many"], discovery.Endpoint{
			Service: "many",
			Address: fmt.Sprint("10.0.1.", i),
			Port:    80,
			Name:    strconv.Itoa(i),
			Node:    "n1",
		})
	}
	return serveSnapshot(t, &discovery.Snapshot{Services: all, Address: "10.0.0.9"})
}

func serveSnapshot(t testing.TB, snapshot *discovery.Snapshot) string {
	address := "127.0.0.1:" + porttest.Free(t, 1)[0]
	s := &nameServer{zone: &zone{domain: "in.test.", ttl: 7, snapshot: func() *discovery.Snapshot { return snapshot }},
		log: slog.Default()}
	var err error
	if s.udp, err = net.ListenPacket("udp", address); err != nil {
		t.Fatal(err)
	}
	if s.tcp, err = net.Listen("tcp", address); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() { s.serve(ctx) })
	t.Cleanup(func() { stop(); work.Wait() })
	return address
}

func exchange(t testing.TB, network, address string, query *dns.Msg) *dns.Msg {
	t.Helper()
	reply, _, err := (&dns.Client{Net: network, Timeout: 20e9}).Exchange(query, address)
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

// values returns the last word of each record, sorted.
func values(records []dns.RR) string {
	var all []string
	for _, r := range records {
		words := strings.Fields(r.String())
		all = append(all, words[len(words)-1])
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestZone(t *testing.T) {
	address := serveZone(t)
	for _, c := range []struct {
		name string
		kind uint16
		code int
		want string
	}{
		{"WEB.In.test.", dns.TypeA, dns.RcodeSuccess, "10.0.0.1"},
		{"web.in.test.", dns.TypeAAAA, dns.RcodeSuccess, "fd00::2"},
		{"web.in.test.", dns.TypeMX, dns.RcodeSuccess, ""},
		{"_web._tcp.in.test.", dns.TypeA, dns.RcodeSuccess, ""},
		{"idle.in.test.", dns.TypeSRV, dns.RcodeSuccess, ""},
		{"in.test.", dns.TypeA, dns.RcodeSuccess, ""},
		{"in.test.", dns.TypeNS, dns.RcodeSuccess, "ns.dns.in.test."},
		{"ns.dns.in.test.", dns.TypeA, dns.RcodeSuccess, "10.0.0.9"},
		{"_tcp.in.test.", dns.TypeA, dns.RcodeSuccess, ""},
		{"x.web.in.test.", dns.TypeA, dns.RcodeNameError, ""},
		{"a.b.web.in.test.", dns.TypeA, dns.RcodeNameError, ""},
		{"_web._udp.in.test.", dns.TypeSRV, dns.RcodeNameError, ""},
		{"webin.test.", dns.TypeA, dns.RcodeRefused, ""},
		{`web\.in.test.`, dns.TypeA, dns.RcodeRefused, ""},
		{".", dns.TypeNS, dns.RcodeRefused, ""},
		{"in.test.", dns.TypeAXFR, dns.RcodeRefused, ""},
	} {
		reply := exchange(t, "udp", address, new(dns.Msg).SetQuestion(c.name, c.kind))
		hasSOA, wantsSOA := len(reply.Ns) == 1, c.want == "" && c.code != dns.RcodeRefused
		if reply.Rcode != c.code || values(reply.Answer) != c.want || hasSOA != wantsSOA {
			t.Errorf("%s %s:\n%s", c.name, dns.TypeToString[c.kind], reply)
		}
	}
	reply := exchange(t, "udp", address, new(dns.Msg).SetQuestion("_web._tcp.in.test.", dns.TypeSRV))
	if len(reply.Answer) != 3 || values(reply.Extra) != "10.0.0.1 10.0.0.1 fd00::2" {
		t.Fatal(reply)
	}
	for _, r := range reply.Extra {
		if again := exchange(t, "udp", address,
			new(dns.Msg).SetQuestion(r.Header().Name, r.Header().Rrtype)); values(again.Answer) != values([]dns.RR{r}) {
			t.Errorf("the target %s:\n%s", r, again)
		}
	}
}

// A response contains as many records as fit, in random order, and is marked as truncated if records are
// missing.
func TestLargeAnswers(t *testing.T) {
	address := serveZone(t)
	query := func() *dns.Msg { return new(dns.Msg).SetQuestion("many.in.test.", dns.TypeA) }
	small, again := exchange(t, "udp", address, query()), exchange(t, "udp", address, query())
	if !small.Truncated || len(small.Answer) < 25 || values(small.Answer) == values(again.Answer) {
		t.Errorf("512 bytes:\n%s\n%s", small, again)
	}
	large := exchange(t, "udp", address, query().SetEdns0(4096, false))
	large.Compress = true // Measure the size with compression, as the server sent it.
	if !large.Truncated || large.Len() > 1232 || len(large.Answer) <= len(small.Answer) {
		t.Errorf("udp: got %d records in %d bytes, truncated %v; want more than %d in at most 1232 bytes, truncated",
			len(large.Answer), large.Len(), large.Truncated, len(small.Answer))
	}
	if all := exchange(t, "tcp", address, query()); all.Truncated || len(all.Answer) != 200 {
		t.Errorf("tcp: got %d records, truncated %v; want all 200", len(all.Answer), all.Truncated)
	}
}

// The server also responds to a message whose header announces a question that is missing.
func TestQueryWithoutQuestion(t *testing.T) {
	conn, err := dns.Dial("udp", serveZone(t))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write([]byte{0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0}); err != nil {
		t.Fatal(err)
	}
	if reply, err := conn.ReadMsg(); err != nil || reply.Rcode != dns.RcodeFormatError {
		t.Errorf("%v, %v", reply, err)
	}
}

func TestZoneWithUnheardPeer(t *testing.T) {
	local := discovery.Endpoint{Service: "web", Address: "10.0.0.50", OtherAddresses: "fd00::50", Port: 80}
	address := serveSnapshot(t, &discovery.Snapshot{
		Services: discovery.Services{"db": nil, "idle": nil, "web": {local}},
		Unheard:  []string{"n2"},
		Doubtful: map[string]bool{"db": true, "web": true},
	})
	for _, tt := range []struct {
		name          string
		kind          uint16
		code, answers int
	}{
		{name: "db", kind: dns.TypeA, code: dns.RcodeServerFailure},
		{name: "_db._tcp", kind: dns.TypeSRV, code: dns.RcodeServerFailure},
		{name: "x.web", kind: dns.TypeA, code: dns.RcodeServerFailure},
		{name: "other", kind: dns.TypeA, code: dns.RcodeServerFailure},
		{name: "idle", kind: dns.TypeA},
		{name: "web", kind: dns.TypeAAAA, answers: 1},
		{name: "web", kind: dns.TypeANY, answers: 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			reply := exchange(t, "udp", address, new(dns.Msg).SetQuestion(tt.name+".in.test.", tt.kind))
			if reply.Rcode != tt.code || len(reply.Answer) != tt.answers ||
				tt.answers > 0 && reply.Answer[0].Header().Ttl != 7 {
				t.Errorf("got\n%s\nwant %s and %d records with the TTL 7", reply, dns.RcodeToString[tt.code],
					tt.answers)
			}
		})
	}
}

func TestMissingAdditionalRecordsAreNoTruncation(t *testing.T) {
	all := discovery.Services{}
	for i := range 8 {
		all["web"] = append(all["web"], discovery.Endpoint{Service: "web", Address: "fd00::1", Port: 80 + i})
	}
	address := serveSnapshot(t, &discovery.Snapshot{Services: all})
	reply := exchange(t, "udp", address, new(dns.Msg).SetQuestion("web.in.test.", dns.TypeSRV))
	if reply.Truncated || len(reply.Answer) != 8 || len(reply.Extra) == 8 {
		t.Errorf("got\n%s\nwant 8 answers, fewer additional records and no TC", reply)
	}
}

func TestSuspectedNodeIsTheLastChoice(t *testing.T) {
	near, silent := discovery.Endpoint{Address: "10.0.0.1", Node: "n1"}, discovery.Endpoint{Address: "10.0.0.2", Node: "n2"}
	services := discovery.Services{"web": {near, silent}, "db": {silent}}
	address := serveSnapshot(t, &discovery.Snapshot{Services: services, Suspected: []string{"n2"}})
	for name, want := range map[string]string{"web.in.test.": near.Address, "db.in.test.": silent.Address} {
		reply := exchange(t, "udp", address, new(dns.Msg).SetQuestion(name, dns.TypeA))
		if got := values(reply.Answer); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
