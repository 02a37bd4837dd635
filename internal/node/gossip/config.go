package gossip

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/netip"
	"time"

	"github.com/supvisors/supvisors/internal/listener"
)

// Peer is a node to be joined.
type Peer struct {
	Name string `json:"Name"` // its identifier; "" for an address at which any node may be, as in the join option
	Addr string `json:"Addr"` // "host:port"; a host name is resolved anew for each attempt
}

// Config describes the membership of a node.
type Config struct {
	Name      string         // identifier of this node, unique in the cluster
	Advertise netip.AddrPort // where the others reach it; see ResolveAdvertise
	Home      netip.AddrPort // where gossip has this node since before an upgrade in place; zero for Advertise
	Host      *Host          // tells when Advertise changes; nil for never
	Meta      Meta           // what it tells about itself at first; Meta.Epoch must equal Log.Epoch
	Peers     []Peer         // the configured nodes and the addresses to join; this node may be among them
	Discovery bool           // whether nodes that are not among Peers may join
	Multicast *Multicast     // where nodes that do not know each other meet; nil for nowhere. Needs Discovery.
	Trust     *Trust         // the cluster secret
	Log       *Log           // what this node publishes

	// Streams and Packets give the gossip connections of the one port, without their first byte; see listener.Split. Start opens them,
	// Shutdown closes them.
	Streams, Packets *listener.Outlet
	// TLS is for requests to peers; nil when the ports speak plain HTTP. Gossip itself is encrypted in any case.
	TLS *tls.Config
	// Secure has gossip speak TLS too; nil does not.
	Secure *Secure

	// Notify gets every event; see the package documentation. It must not call Leave or Shutdown, and must return in the end.
	Notify func(Event)
	Logger *slog.Logger

	// InactivityTicks is Supvisors' option. Above its default of 2 it makes the wait for a silent node longer in proportion.
	InactivityTicks int
	// NodeTimeout is how long a peer may be silent before it is lost. With 0, memberlist alone finds silent peers.
	NodeTimeout time.Duration
	Timings     Timings // the zero value stands for Calm()

	// Dial and Resolve replace the network; nil stands for the real one.
	Dial    func(ctx context.Context, network, addr string) (net.Conn, error)
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)

	known *knownNodes // nil outside a Membership
}

// Secure is how nodes with certificates gossip.
type Secure struct {
	Streams, Packets string // the protocols (ALPN) that stand for the first bytes of the connections
	// Meet is called before a peer that is not there is joined: only now may it learn the secret. An error tells why it cannot be joined.
	Meet func(ctx context.Context, addr string) error
}

// Timings are memberlist's and the rejoin loop's. See memberlist.Config for their meaning.
type Timings struct {
	Probe, ProbeTimeout time.Duration
	SuspicionMult       int
	SuspicionMaxMult    int
	Gossip              time.Duration
	PushPull            time.Duration
	AwarenessMax        int
	Stream              time.Duration // of one exchange over a stream
	Rejoin              time.Duration // between attempts to join peers that are not there, after the quick first ones
}

// Calm finds a silent node in 2 to 4 s: a peer probes it within two probes, suspects it a third later, and it has the time of a fourth to object. Then each
// node asks it once more. memberlist probes in a random order, so in a cluster of three it is 5 s once in a while. That a killed node is seen at once is
// the business of the streams, so a cluster that is well has to pay for little more than one probe a second. Ticks of gossip only repeat what
// Membership.tellAround has sent already. They fall together with the probes, so that a node wakes up once for both.
func Calm() Timings {
	const period = 800 * time.Millisecond
	return Timings{
		Probe: period, ProbeTimeout: 300 * time.Millisecond,
		SuspicionMult: 1, SuspicionMaxMult: 2,
		Gossip: period, PushPull: 30 * time.Second, AwarenessMax: 4,
		Stream: 3 * time.Second, Rejoin: 10 * time.Second,
	}
}

const (
	// defaultTicks is the default of inactivity_ticks.
	defaultTicks = 2
	// Crowd is how many nodes make a cluster one step more patient, and one step more sparing with messages.
	Crowd = 20
)

// prepare checks the configuration and fills in the defaults.
func (c *Config) prepare() error {
	switch {
	case c.Name == "":
		return errors.New("the node has no name")
	case !c.Advertise.IsValid() || c.Advertise.Addr().IsUnspecified() || c.Advertise.Port() == 0:
		return fmt.Errorf("advertise %s: not an address that others can reach", c.Advertise)
	case c.Trust == nil || c.Log == nil || c.Streams == nil || c.Packets == nil || c.Notify == nil || c.Logger == nil:
		return errors.New("the configuration is incomplete")
	case c.Meta.Epoch != c.Log.Epoch:
		return fmt.Errorf("epoch %q differs from the epoch of the log, %q", c.Meta.Epoch, c.Log.Epoch)
	}
	if err := c.Meta.check(); err != nil {
		return err
	}
	if !c.Home.IsValid() {
		c.Home = c.Advertise
	}
	if c.Timings == (Timings{}) {
		c.Timings = Calm()
	}
	c.known = newKnownNodes(c.Name, c.Peers)
	c.fillNetwork()
	return nil
}

// fillNetwork stands the real network for what is not replaced.
func (c *Config) fillNetwork() {
	if c.Dial == nil {
		c.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			return dialerWithin(c.patience(dialTimeout), ackTimeout)(ctx, network, addr)
		}
	}
	if c.Resolve == nil {
		c.Resolve = lookup
	}
}

// suspicionMult is memberlist's multiplier of the suspicion window, stretched by inactivity_ticks and by the size of the cluster: the more
// nodes probe, the sooner one of them is unlucky, and to believe it costs all of them work, which makes the next one unlucky.
func (c *Config) suspicionMult() int {
	ticks := max(c.InactivityTicks, defaultTicks)
	return (c.Timings.SuspicionMult*ticks+defaultTicks-1)/defaultTicks + c.crowding() - 1
}

// suspicionWindow is the least time for which memberlist suspects one of so many nodes before it gives that node up.
func (c *Config) suspicionWindow(nodes int) time.Duration {
	return time.Duration(float64(c.suspicionMult()) * max(1, math.Log10(float64(nodes))) * float64(c.Timings.Probe))
}

// crowding is 1 for a small cluster, and grows with the number of nodes.
func (c *Config) crowding() int {
	if c.known == nil {
		return 1 + len(c.Peers)/Crowd
	}
	return 1 + c.known.count()/Crowd
}

// patience stretches the time limit of a small cluster. A request that is given up and repeated only adds to the load.
func (c *Config) patience(limit time.Duration) time.Duration {
	return limit * time.Duration(c.crowding())
}

// allowed returns the test whether a node of some name may be a member. Discovery allows all.
func (c *Config) allowed() func(name string) bool {
	names := map[string]bool{c.Name: true}
	for _, p := range c.Peers {
		names[p.Name] = true
	}
	delete(names, "")
	return func(name string) bool { return name != "" && (c.Discovery || names[name]) }
}
