package gossip

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	testwait "github.com/supvisors/supvisors/internal/testutil/wait"
)

// realNode is a node with its own port on the loopback interface.
type realNode struct {
	*testNode
	addr netip.AddrPort
}

// realNodes starts nodes that know each other.
func realNodes(t *testing.T, n int) []*realNode {
	t.Helper()
	nodes := make([]*realNode, n)
	var peers []Peer
	for i := range nodes {
		ln, err := listener.Address{Host: "127.0.0.1"}.Listen(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		addr := netip.MustParseAddrPort(ln.Addr().String())
		nodes[i] = &realNode{&testNode{name: addr.String(), state: &testState{}, events: &recorder{began: time.Now()},
			split: listener.NewSplit(ln, nil, listener.FirstByteTimeout, discard())}, addr}
		peers = append(peers, Peer{addr.String(), addr.String()})
	}
	// The timings are generous because the test machine may be slow, and these tests do not depend on
	// memberlist's timeouts.
	patient := DefaultTimings()
	patient.Probe, patient.ProbeTimeout, patient.SuspicionMult = 2*time.Second, time.Second, 10
	for _, r := range nodes {
		r.log = NewLog("A", 0, r.state.snapshot)
		keyring := NewKeyring("secret", r.name)
		m, err := New(Config{Name: r.name, Advertise: r.addr, Meta: Meta{Version: "1", Epoch: "A"}, Peers: peers,
			Keyring: keyring, Log: r.log, Streams: r.split.Streams, Packets: r.split.Packets,
			Notify: r.events.notify, Logger: discard(), Timings: patient})
		if err != nil {
			t.Fatal(err)
		}
		r.member = m
		mux := http.NewServeMux()
		mux.Handle(eventsPath, keyring.RequireSignature(m.Handler(), discard()))
		r.server = listener.NewServer(mux, discard())
		go r.server.Serve(r.split.HTTP)
		if err := m.Start(); err != nil {
			t.Fatal(err)
		}
	}
	return nodes
}

// told waits until node r has received exactly the given events about node p.
func (r *realNode) told(t *testing.T, p *realNode, want ...string) {
	t.Helper()
	testwait.Until(t, waitTimeout, fmt.Sprintf("%s is told %q of %s", r.name, want, p.name), func() bool {
		got, _ := r.events.of(p.name)
		return slices.Equal(got, want)
	})
}

// waitTimeout bounds each wait for a condition.
const waitTimeout = time.Minute

func TestThreeNodesOnRealPorts(t *testing.T) {
	before := runtime.NumGoroutine()
	nodes := realNodes(t, 3)
	a, b, c := nodes[0], nodes[1], nodes[2]
	for _, x := range nodes {
		for _, y := range nodes {
			if x != y {
				x.told(t, y, "joined A", "up A", `snapshot A 0 "all of 0"`)
			}
		}
	}
	// An unsigned request must be rejected.
	resp, err := http.Get("http://" + a.name + "/cluster/events")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("unsigned request: %s", resp.Status)
	}
	for _, n := range nodes {
		n.events.forget()
	}
	c.publish(t)
	a.told(t, c, `entry A 1 "entry 1"`)
	b.told(t, c, `entry A 1 "entry 1"`)

	// Simulate a kill by closing the sockets without a goodbye.
	killed := time.Now()
	c.split.Close()
	c.server.Close()
	c.member.Shutdown()
	for _, n := range []*realNode{a, b} {
		n.told(t, c, `entry A 1 "entry 1"`, "down", "left: nothing listens on its port")
	}
	t.Logf("killed node noticed by all after %v", time.Since(killed))

	if err := b.member.Leave(time.Second); err != nil {
		t.Error(err)
	}
	b.close(t)
	a.told(t, b, "down", "left: it is shutting down")
	a.close(t)
	http.DefaultClient.CloseIdleConnections()
	testwait.Until(t, waitTimeout, "all goroutines end", func() bool { return runtime.NumGoroutine() <= before+1 })
}

// BenchmarkFanOut appends entries that many peers follow over real connections. One operation is one entry that
// has reached all peers.
func BenchmarkFanOut(b *testing.B) {
	for _, peers := range []int{2, 19, 99} {
		b.Run(fmt.Sprint(peers), func(b *testing.B) { benchmarkFanOut(b, peers) })
	}
}

func benchmarkFanOut(b *testing.B, peers int) {
	log := NewLog("A", 0, func(context.Context) (uint64, json.RawMessage, error) {
		return 0, json.RawMessage("null"), nil
	})
	ln, err := listener.Address{Host: "127.0.0.1"}.Listen(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	server := listener.NewServer(verifiedEvents(log, NewKeyring("secret", "a:1"), func(string) bool { return true }),
		discard())
	go server.Serve(ln)
	defer server.Close()
	defer log.Close()
	ctx, stop := context.WithCancel(b.Context())
	var followers, ready sync.WaitGroup
	defer followers.Wait()
	defer stop()
	var got atomic.Int64
	// tokens limits the entries in flight, so that no follower falls behind and needs a snapshot.
	tokens := make(chan struct{}, 1024)
	ready.Add(peers)
	for i := range peers {
		reports := make(chan followerReport, streamBuffer)
		cfg := Config{Keyring: NewKeyring("secret", fmt.Sprint("peer", i)), Dial: newDialer(dialTimeout, ackTimeout)}
		followers.Go(func() { newFollower(&cfg, "a:1", ln.Addr().String(), "", 0, reports).run(ctx) })
		followers.Go(func() {
			for {
				select {
				case r := <-reports:
					d, ok := r.message.(streamData)
					switch {
					case ok && d.line.Snapshot:
						ready.Done()
					case ok && got.Add(1)%int64(peers) == 0:
						<-tokens
					}
				case <-ctx.Done():
					return
				}
			}
		})
	}
	ready.Wait()
	data := json.RawMessage(`{"group":"web","process":"nginx","state":20,"pad":"` + strings.Repeat("x", 100) + `"}`)
	b.ReportAllocs()
	b.ResetTimer()
	for n := range b.N {
		tokens <- struct{}{}
		if err := log.Append(uint64(n+1), data); err != nil {
			b.Fatal(err)
		}
	}
	for got.Load() < int64(b.N*peers) {
		runtime.Gosched()
	}
	b.StopTimer()
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*peers), "ns/entry/peer")
}
