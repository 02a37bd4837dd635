package address

import (
	"net"
	"net/netip"
	"testing"
)

func protocolOf(ip string) protocol {
	return (&link{
		ip:  netip.MustParseAddr(ip),
		nic: net.Interface{HardwareAddr: net.HardwareAddr{2, 0, 0, 0, 0, 1}},
	}).protocol()
}

// TestRead reads the packets that another daemon sends.
func TestRead(t *testing.T) {
	for ip, other := range map[string]string{v4: "10.9.9.51", v6: "fd98::50"} {
		p, q := protocolOf(ip), protocolOf(other)
		got := [...]addressStatus{p.read(p.probe().data), p.read(p.announcement().data), p.read(q.probe().data),
			p.read(q.announcement().data)}
		if want := [...]addressStatus{probed, owned, unrelated, unrelated}; got != want {
			t.Errorf("%s: %v, want %v", ip, got, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, ip := range []string{v4, v6} {
		data := protocolOf(ip).probe().data
		f.Add(data)
		f.Add(data[:len(data)-1])
	}
	f.Fuzz(func(_ *testing.T, data []byte) {
		protocolOf(v4).read(data)
		protocolOf(v6).read(data)
	})
}
