package gossip

import (
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestResolveAdvertise(t *testing.T) {
	names := map[string][]string{
		"far":       {"192.0.2.7"},
		"both":      {"2001:db8::1", "192.0.2.7"},
		"six":       {"2001:db8::1", "fe80::1"},
		"localhost": {"::1", "127.0.0.1"},
		"debian":    {"127.0.1.1"},
		"nowhere":   {"0.0.0.0"},
	}
	const eth, lo = "127.0.0.1 ::1 fe80::2 192.0.2.99", "127.0.0.1 ::1"
	for _, c := range []struct {
		name, bound string
		ifs         string
		want        string
	}{
		{"far:9001", "[::]:9001", eth, "192.0.2.7:9001"},
		{"far:9001", "0.0.0.0:9001", eth, "192.0.2.7:9001"},
		{"far:60001", "0.0.0.0:9001", eth, "192.0.2.7:60001"}, // The port is forwarded.
		{"far:9001", "192.0.2.1:9001", eth, "192.0.2.1:9001"},
		{"far:9001", "127.0.0.1:9001", eth, "127.0.0.1:9001"},
		{"both:9001", "[::]:9001", eth, "192.0.2.7:9001"},
		{"six:9001", "[::]:9001", eth, "[2001:db8::1]:9001"},
		{"localhost:9001", "[::]:9001", eth, "127.0.0.1:9001"},
		{"127.0.0.3:9001", "[::]:9001", eth, "127.0.0.3:9001"},
		{"192.0.2.5:9001", "[::]:9001", eth, "192.0.2.5:9001"},
		{"debian:9001", "[::]:9001", eth, "192.0.2.99:9001"},
		{"debian:9001", "[::]:9001", lo, "127.0.1.1:9001"},
		{"unknown:9001", "[::]:9001", eth, "192.0.2.99:9001"},
		{"nowhere:9001", "[::]:9001", eth, "192.0.2.99:9001"},
		{"unknown:9001", "[::]:9001", lo, "127.0.0.1:9001"},
		{"far", "[::]:9001", eth, "!missing port"},
		{"far:0", "[::]:9001", eth, "!not a port"},
		{"far:http", "[::]:9001", eth, "!not a port"},
	} {
		got, err := resolveAdvertise(c.name, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.bound)),
			func() HostAddresses {
				host, _, _ := net.SplitHostPort(c.name)
				return HostAddresses{Interfaces: parseAddrs(c.ifs), Resolved: parseAddrs(strings.Join(names[host], " "))}
			})
		if text, bad := strings.CutPrefix(c.want, "!"); bad {
			if err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%s: %v %v", c.name, got, err)
			}
		} else if err != nil || got.String() != c.want {
			t.Errorf("%s bound to %s: %v %v, expected %s", c.name, c.bound, got, err, c.want)
		}
	}
	got, err := ResolveAdvertise(t.Context(), "localhost:9001", &net.TCPAddr{}, nil)
	if err != nil || !got.Addr().IsLoopback() {
		t.Errorf("localhost: %v %v", got, err)
	}
}

// The route to an address of this host does not count as a route to a peer.
func TestLookupSkipsOwnAddresses(t *testing.T) {
	own, err := lookupHostAddresses(t.Context(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	h, err := lookupHostAddresses(t.Context(), "", append(own.Interfaces, netip.MustParseAddr("127.0.1.1")))
	if err != nil || h.HasPeers || len(h.Routes) > 0 {
		t.Errorf("got %+v, %v", h, err)
	}
}

func FuzzMeta(f *testing.F) {
	f.Add([]byte(`{"v":"1","p":9001,"e":"A","s":7}`))
	f.Add([]byte("\x80\x01"))
	f.Fuzz(func(t *testing.T, in []byte) {
		m := decodeMeta(in)
		if m == (Meta{}) {
			return
		}
		if len(m.Version) > maxMetaText || len(m.Epoch) > maxMetaText {
			t.Fatalf("%+v", m)
		}
	})
}

func TestReasonTexts(t *testing.T) {
	for r := Unresponsive; r <= Restarted; r++ {
		if r.String() == "" || strings.HasPrefix(r.String(), "reason") {
			t.Errorf("%d has no text", r)
		}
	}
	if got := LeaveReason(99).String(); got != "reason 99" {
		t.Error(got)
	}
}

func TestOnceSet(t *testing.T) {
	var o onceSet
	for _, c := range []struct {
		parts []string
		want  bool
	}{
		{[]string{"a", "10.0.0.1:80"}, true},
		{[]string{"a", "10.0.0.1:81"}, false}, // Only the port differs.
		{[]string{"a", "10.0.0.2:80"}, true},
		{[]string{"b", "10.0.0.1:80"}, true},
		{[]string{"host:80"}, true},
		{[]string{"host:81"}, true},
	} {
		if o.isFirst(c.parts...) != c.want {
			t.Errorf("%q: expected %v", c.parts, c.want)
		}
	}
	for i := range 10 * onceLimit {
		o.isFirst(string(rune(i)))
	}
	if len(o.seen) > onceLimit {
		t.Errorf("%d are remembered", len(o.seen))
	}
}
