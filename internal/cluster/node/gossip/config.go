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

	"github.com/supvisors/supvisors/internal/access/listener"
)

// Peer identifies a node that this node tries to join.
type Peer struct {
	// Name is the identifier of the node. It is empty if any node may be at the address, as in the join option.
	Name string `json:"Name"`
	// Addr has the form "host:port". A host name is resolved again for each attempt to join.
	Addr string `json:"Addr"`
}

// Config configures a [Membership].
type Config struct {
	// Name is the identifier of this node. It must be unique in the cluster.
	Name string
	// Advertise is the address at which peers reach this node; see [ResolveAdvertise].
	Advertise netip.AddrPort
	// InitialAddr is the address under which memberlist knew this node before an in-place upgrade of the
	// daemon. The zero value means Advertise.
	InitialAddr netip.AddrPort
	// WasReached is true if peers reached this node at Advertise before an in-place upgrade.
	WasReached bool
	// NameTaken is the result of [Membership.NameTaken] before an in-place upgrade.
	NameTaken NameTaken
	// HostWatcher detects changes of the advertised address. If it is nil, the address never changes.
	HostWatcher *HostWatcher
	// Meta is the metadata that this node advertises initially. Meta.Epoch must equal Log.Epoch.
	Meta Meta
	// Peers lists the configured nodes and the addresses to join. It may include this node.
	Peers []Peer
	// Discovery allows nodes that are not in Peers to join.
	Discovery bool
	// Multicast is the UDP group in which nodes discover each other, or nil. It requires Discovery.
	Multicast *Multicast
	// Keyring holds the cluster secrets.
	Keyring *Keyring
	// Log holds the entries that this node publishes to its peers.
	Log *Log

	// Streams and Packets deliver the gossip connections that arrive on the daemon's port, with the first byte
	// already consumed; see listener.Split. Start opens both, and Shutdown closes them.
	Streams, Packets *listener.Outlet
	// TLS configures HTTP requests to peers. It is nil if the nodes use plain HTTP. Gossip is encrypted in
	// either case.
	TLS *tls.Config
	// Secure makes gossip connections use TLS as well. If it is nil, they do not.
	Secure *Secure
	// Conns tracks the TLS connections to peers. It may be nil.
	Conns *listener.PeerConns

	// IsIsolated reports whether this node has published that it isolates the named peer. If it is nil, no peer is
	// isolated. See older.go.
	IsIsolated func(name string) bool
	// Notify is called with every event; see the package documentation. It may block, but must return
	// eventually, and must not call Leave or Shutdown.
	Notify func(Event)
	Logger *slog.Logger

	// InactivityTicks is Supvisors' option inactivity_ticks. A value above the default of 2 extends memberlist's part
	// of the wait for a silent node proportionally.
	InactivityTicks int
	// NodeTimeout is how long a peer may be silent before it is reported as Left. If it is 0, the streams carry no
	// heartbeats, and defaultNodeTimeout applies.
	NodeTimeout time.Duration
	// Timings holds the intervals and timeouts of gossip. The zero value means DefaultTimings().
	Timings Timings

	// Dial and Resolve replace the network in tests. If they are nil, the real network is used.
	Dial    func(ctx context.Context, network, addr string) (net.Conn, error)
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)

	// known holds the names that determine the cluster size. It is nil unless the Config belongs to a
	// Membership.
	known *knownNodes
}

// Secure configures gossip over TLS, for nodes that have certificates.
type Secure struct {
	// Streams and Packets are the ALPN protocol names that identify the kind of a gossip connection. Without
	// TLS, the first byte of the connection identifies the kind.
	Streams, Packets string
	// BeforeJoin is called before each attempt to join a missing peer, so that the two nodes can exchange the
	// current gossip secret. If it returns an error, the attempt fails.
	BeforeJoin func(ctx context.Context, addr string) error
}

// Timings holds the timing parameters of memberlist and of the rejoin loop. See memberlist.Config for their
// meaning.
type Timings struct {
	Probe, ProbeTimeout time.Duration
	SuspicionMult       int
	SuspicionMaxMult    int
	Gossip              time.Duration
	PushPull            time.Duration
	AwarenessMax        int
	// Stream is the timeout of one exchange over a memberlist stream.
	Stream time.Duration
	// Rejoin is the interval between attempts to join missing peers, after the quick first attempts.
	Rejoin time.Duration
}

// DefaultTimings returns timings with which memberlist declares a silent node dead in 2 to 4 s. Some peer probes the
// node within two probe intervals and suspects it after a third, and the node has a fourth to refute the suspicion.
// Because memberlist probes in random order, that occasionally takes 5 s in a cluster of three. The declaration only
// begins a direct probe, so it may be wrong on a slow link; see probe.go.
//
// The log streams detect a killed node immediately, so a healthy cluster needs little more than one probe per
// second. Periodic gossip only repeats messages that Membership.pingRandomPeers has already sent. It has the
// same interval as the probes, so that a node wakes up once for both.
func DefaultTimings() Timings {
	const period = 800 * time.Millisecond
	return Timings{
		Probe: period, ProbeTimeout: 300 * time.Millisecond,
		SuspicionMult: 1, SuspicionMaxMult: 2,
		Gossip: period, PushPull: 30 * time.Second, AwarenessMax: 4,
		Stream: 10 * time.Second, Rejoin: 10 * time.Second,
	}
}

const (
	// defaultTicks is the default of inactivity_ticks.
	defaultTicks = 2
	// NodesPerScaleStep is the number of nodes for which a cluster lengthens its timeouts and reduces its
	// message rate by one step.
	NodesPerScaleStep = 20
)

// validateAndSetDefaults checks the configuration and fills in the defaults.
func (c *Config) validateAndSetDefaults() error {
	switch {
	case c.Name == "":
		return errors.New("the node has no name")
	case !c.Advertise.IsValid() || c.Advertise.Addr().IsUnspecified() || c.Advertise.Port() == 0:
		return fmt.Errorf("cannot advertise %s: not an address that others can reach", c.Advertise)
	case c.Keyring == nil || c.Log == nil || c.Streams == nil || c.Packets == nil || c.Notify == nil || c.Logger == nil:
		return errors.New("the configuration is incomplete")
	case c.Meta.Epoch != c.Log.Epoch:
		return fmt.Errorf("epoch %q differs from the epoch of the log, %q", c.Meta.Epoch, c.Log.Epoch)
	}
	if err := c.Meta.check(); err != nil {
		return err
	}
	if !c.InitialAddr.IsValid() {
		c.InitialAddr = c.Advertise
	}
	if c.Timings == (Timings{}) {
		c.Timings = DefaultTimings()
	}
	c.known = newKnownNodes(c.Name, c.Peers)
	c.setNetworkDefaults()
	return nil
}

// setNetworkDefaults makes Dial and Resolve use the real network if they are nil.
func (c *Config) setNetworkDefaults() {
	if c.Dial == nil {
		c.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			return newDialer(c.scaleTimeout(dialTimeout), ackTimeout)(ctx, network, addr)
		}
	}
	if c.Resolve == nil {
		c.Resolve = lookup
	}
}

// suspicionMult returns memberlist's multiplier for the suspicion timeout. It grows with inactivity_ticks and
// with the cluster size. The more nodes send probes, the more often a probe fails by chance, and each false
// alarm adds load that causes further false alarms.
func (c *Config) suspicionMult() int {
	ticks := max(c.InactivityTicks, defaultTicks)
	return (c.Timings.SuspicionMult*ticks+defaultTicks-1)/defaultTicks + c.scaleFactor() - 1
}

// suspicionWindow returns the minimum time for which memberlist suspects a node before declaring it dead, in a
// cluster of the given size.
func (c *Config) suspicionWindow(nodes int) time.Duration {
	return time.Duration(float64(c.suspicionMult()) * max(1, math.Log10(float64(nodes))) * float64(c.Timings.Probe))
}

// scaleFactor returns 1 for a small cluster, plus 1 for every NodesPerScaleStep nodes.
func (c *Config) scaleFactor() int {
	if c.known == nil {
		return 1 + len(c.Peers)/NodesPerScaleStep
	}
	return 1 + c.known.count()/NodesPerScaleStep
}

// scaleTimeout scales a timeout that suits a small cluster to the current cluster size. In a large cluster,
// requests that time out and are retried would only add to the load.
func (c *Config) scaleTimeout(limit time.Duration) time.Duration {
	return limit * time.Duration(c.scaleFactor())
}

// newNameFilter returns a function that reports whether a node with the given name may be a member. With
// Discovery, every non-empty name is allowed.
func (c *Config) newNameFilter() func(name string) bool {
	names := map[string]bool{c.Name: true}
	for _, p := range c.Peers {
		names[p.Name] = true
	}
	delete(names, "")
	return func(name string) bool { return name != "" && (c.Discovery || names[name]) }
}
