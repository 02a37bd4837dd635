package gossip

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// label is the memberlist label that marks all gossip messages of this program, regardless of the secret.
const label = "supvisors"

const (
	// updateTimeout is how long memberlist may take to send a new Meta to at least one peer.
	updateTimeout = time.Second
	// updatePause is the minimum interval between two Meta updates, because each update is a broadcast to all
	// nodes.
	updatePause = time.Second
	// broadcastPingPause is the interval between the pings that carry memberlist's pending broadcasts.
	broadcastPingPause = 10 * time.Millisecond
	// One broadcast round pings at most broadcastFanout peers and is followed by broadcastPause. The pause
	// limits the traffic when many nodes join at once.
	broadcastFanout = 8
	broadcastPause  = 200 * time.Millisecond
	// retransmitMult is memberlist's RetransmitMult: a node sends each message this many times per decimal
	// digit of the cluster size. The value is high because in a small cluster half of the copies may return to
	// their origin.
	retransmitMult = 8
	// maxStreamTimeout is memberlist's own limit for an exchange over a stream, which cannot change later. The
	// transport shortens it to the limit for the present size of the cluster.
	maxStreamTimeout = 5 * time.Minute
)

// Membership connects this node to the cluster. It runs memberlist, follows the logs of the peers, and serves
// this node's log. Its methods are safe for concurrent use.
type Membership struct {
	cfg         Config
	allow       func(string) bool
	revoked     atomic.Pointer[map[string]bool]       // See SetRevoked.
	list        atomic.Pointer[memberlist.Memberlist] // list is nil before Start.
	transport   *transport
	loop        *loop
	rejoiner    *rejoiner
	logServer   *logServer
	name        *nameGuard
	claimants   claimants
	address     addressState
	localMetaMu sync.Mutex
	localMeta   Meta
	// encodedMeta is the encoded form of localMeta, which memberlist reads.
	encodedMeta atomic.Pointer[[]byte]
	// metaChanged holds a token when encodedMeta has changed and must be broadcast.
	metaChanged chan struct{}
	// broadcastWanted holds a token when memberlist has messages that should not wait for its next gossip
	// interval.
	broadcastWanted chan struct{}

	// witnessPings holds a token for each ping that is in progress on behalf of another node.
	witnessPings chan struct{}
	// probedAt maps the name of a peer to the time.Time of its last request for an echo.
	probedAt sync.Map

	ctx           context.Context // Shutdown cancels ctx.
	stop          context.CancelFunc
	stopRejoining context.CancelFunc
	wg            sync.WaitGroup
	once          sync.Once
}

// New returns a Membership that is idle until Start is called. From then on it owns cfg.Log and the gossip
// connections of the port. After Shutdown, a new Membership may use the same name and port, even with a
// different secret.
func New(cfg Config) (*Membership, error) {
	if err := cfg.validateAndSetDefaults(); err != nil {
		return nil, fmt.Errorf("configure gossip: %w", err)
	}
	m := &Membership{
		cfg:             cfg,
		allow:           cfg.newNameFilter(),
		metaChanged:     make(chan struct{}, 1),
		broadcastWanted: make(chan struct{}, 1),
	}
	m.witnessPings = make(chan struct{}, maxWitnessPings)
	m.address.current.Store(&cfg.Advertise)
	m.address.recheck = make(chan struct{}, 1)
	if err := m.setMeta(&cfg.Meta); err != nil {
		return nil, fmt.Errorf("configure gossip: %w", err)
	}
	m.ctx, m.stop = context.WithCancel(context.Background())
	m.logServer = newLogServer(cfg.Log, cfg.Keyring, m.isAllowed, cfg.Logger)
	m.logServer.wasFollowed.Store(cfg.WasReached)
	m.logServer.accessOf = m.accessOf
	m.rejoiner = newRejoiner(&m.cfg, m.isAllowed, m.liveNodes, m.join)
	m.loop = newLoop(m.ctx, &m.cfg, m.rejoiner.remember)
	m.name = newNameGuard(m)
	m.loop.name = m.name
	m.claimants = claimants{cfg: &m.cfg, runs: map[readerID]*claimant{}}
	m.logServer.judgeName = m.judgeName
	m.logServer.hasYielded = m.name.hasYielded
	return m, nil
}

// Handler returns the handler that serves this node's log to its peers. It must be mounted at /cluster/events.
func (m *Membership) Handler() http.Handler { return m.logServer }

// Start joins the cluster in the background and keeps rejoining missing peers. The daemon's port must be open.
// Start does not wait for other nodes.
func (m *Membership) Start() error {
	var err error
	m.transport, err = newTransport(&m.cfg)
	if err != nil {
		return fmt.Errorf("start gossip: %w", err)
	}
	m.transport.locate = m.locate
	m.transport.isMuted = m.name.hasYielded
	m.loop.closeConnection = m.transport.senders.closeConnection
	m.loop.requestBroadcast = m.requestBroadcast
	m.loop.isFollowedBy = m.logServer.isFollowedBy
	m.loop.endStreams = m.logServer.endStreams
	m.loop.probePeer = m.probePeer
	m.loop.askWitnesses = m.askWitnesses
	m.loop.testLink = m.testLink
	settings := m.memberlistConfig()
	settings.Keyring, err = m.cfg.Keyring.newRing()
	var list *memberlist.Memberlist
	if err == nil {
		list, err = memberlist.Create(settings)
	}
	if err != nil {
		m.transport.Shutdown()
		return fmt.Errorf("start gossip: %w", err)
	}
	m.list.Store(list)
	// memberlist.Create reads from the transport before it has added this node to its list. If a peer's message about this
	// node arrived first, memberlist could record the node as dead, delete it, and then panic in Leave or UpdateNode.
	m.transport.startAccepting()
	rctx, stopRejoining := context.WithCancel(m.ctx)
	m.stopRejoining = stopRejoining
	m.wg.Go(m.loop.run)
	m.wg.Go(m.runMetaUpdates)
	m.wg.Go(m.runBroadcasts)
	if m.cfg.HostWatcher != nil {
		m.wg.Go(m.watchAddress)
	}
	m.wg.Go(func() { m.rejoiner.run(rctx) })
	if m.cfg.Multicast != nil {
		a := announcer{
			cfg:            &m.cfg,
			currentAddr:    m.CurrentAddr,
			log:            m.cfg.Logger,
			onAnnouncement: m.rejoiner.handleAnnouncement,
		}
		m.wg.Go(func() { a.run(rctx) })
	}
	return nil
}

// memberlistConfig returns the configuration for memberlist.
func (m *Membership) memberlistConfig() *memberlist.Config {
	guard := guardDelegate{
		self:      m.cfg.Name,
		inbox:     m.loop.inbox,
		allow:     m.isAllowed,
		isRevoked: m.isRevoked,
		log:       m.cfg.Logger,
		once:      &onceSet{},
	}
	t := m.cfg.Timings
	c := memberlist.DefaultLANConfig()
	c.Name = m.cfg.Name
	c.Transport = m.transport
	c.Label = label
	c.ProbeInterval = t.Probe
	c.ProbeTimeout = t.ProbeTimeout
	c.SuspicionMult = m.cfg.suspicionMult()
	c.SuspicionMaxTimeoutMult = t.SuspicionMaxMult
	c.RetransmitMult = max(retransmitMult/m.cfg.scaleFactor(), 2)
	c.GossipInterval = t.Gossip
	c.PushPullInterval = t.PushPull
	c.AwarenessMaxMultiplier = t.AwarenessMax
	c.TCPTimeout = maxStreamTimeout
	// memberlist would repeat a late ping over a new connection. On a slow link or in a large cluster, those handshakes
	// make further pings late. Packets travel over TCP anyway.
	c.DisableTcpPings = true
	// A dead node may return at a different address.
	c.DeadNodeReclaimTime = time.Second
	// The messages are too small to benefit from compression.
	c.EnableCompression = false
	c.BindPort = int(m.cfg.Advertise.Port())
	c.AdvertisePort = c.BindPort
	c.Delegate = metaDelegate{meta: &m.encodedMeta, handleMessage: m.handleWitnessMessage}
	c.Events = eventDelegate{
		self:  m.cfg.Name,
		inbox: m.loop.inbox,
		countNode: func(name string) {
			m.cfg.known.add(name)
			// memberlist has no method to change the multiplier. It reads the field for each suspicion, and holds the
			// same lock then as it does during this callback.
			c.SuspicionMult = m.cfg.suspicionMult()
		},
	}
	c.Alive = guard
	c.Conflict = guard
	c.Logger = log.New(memberlistLogWriter{log: m.cfg.Logger, requestBroadcast: m.requestBroadcast}, "", 0)
	return c
}

// Update changes the metadata that this node advertises. It does not block. If it is called several times
// within a second, the last value wins.
func (m *Membership) Update(meta Meta) error {
	err := meta.check()
	if err == nil && meta.Epoch != m.cfg.Log.Epoch {
		err = fmt.Errorf("epoch %q differs from the epoch of the log, %q", meta.Epoch, m.cfg.Log.Epoch)
	}
	if err == nil {
		err = m.setMeta(&meta)
	}
	if err != nil {
		return fmt.Errorf("update gossip: %w", err)
	}
	m.signalMetaChanged()
	return nil
}

// setMeta stores the metadata to advertise, together with this node's current address. If newMeta is nil, only
// the address is updated.
func (m *Membership) setMeta(newMeta *Meta) error {
	m.localMetaMu.Lock()
	defer m.localMetaMu.Unlock()
	if newMeta == nil {
		newMeta = &m.localMeta
	}
	meta := *newMeta
	meta.Addr = ""
	if m.CurrentAddr() != m.cfg.InitialAddr {
		meta.Addr = m.CurrentAddr().String()
	}
	b, err := meta.encode()
	if err == nil {
		m.localMeta = meta
		m.encodedMeta.Store(&b)
	}
	return err
}

func (m *Membership) signalMetaChanged() {
	wakeup.Send(m.metaChanged)
}

// runMetaUpdates passes each changed Meta to memberlist until Shutdown. It has its own goroutine because
// memberlist blocks until the update is sent.
func (m *Membership) runMetaUpdates() {
	for {
		select {
		case <-m.metaChanged:
			if err := m.list.Load().UpdateNode(updateTimeout); err != nil {
				m.cfg.Logger.Debug("gossip update is late", "error", err)
			}
			wakeup.Sleep(m.ctx, updatePause)
		case <-m.ctx.Done():
			return
		}
	}
}

// Resync requests a new snapshot of the named peer's log.
func (m *Membership) Resync(name string) { m.loop.inbox.put(resync{name: name}) }

// Forget stops the attempts to rejoin a discovered peer, until that peer is discovered again.
func (m *Membership) Forget(name string) {
	m.rejoiner.forget(name)
	m.probedAt.Delete(name)
	m.cfg.known.remove(name)
	m.cfg.Keyring.forgetSkew(name)
}

// Members returns the known peers, sorted by name. The slice is shared and must not be modified.
func (m *Membership) Members() []Member { return *m.loop.view.Load() }

// Health describes the condition of the membership, for monitoring.
type Health struct {
	// Score is memberlist's health score, where 0 is healthy. It rises when this node misses deadlines, and
	// each point lengthens this node's probe timeouts.
	Score int
	// Members lists the known peers, sorted by name. The slice is shared and must not be modified.
	Members []Member
	// Readers lists the peers that follow this node's log, sorted by name.
	Readers []Reader
}

// Reader is a peer that follows the log of this node.
type Reader struct {
	Name   string
	Behind uint64 // Behind is the number of entries not yet sent to the peer.
}

// Health returns the current monitoring data of the membership.
func (m *Membership) Health() Health {
	h := Health{Members: m.Members(), Readers: m.logServer.followers()}
	if list := m.list.Load(); list != nil {
		h.Score = list.GetHealthScore()
	}
	return h
}

// Leave announces to all peers that this node is shutting down. Peers that follow its log learn that
// immediately, and the others by gossip. Leave waits at most for timeout. The caller must call Shutdown
// afterwards.
func (m *Membership) Leave(timeout time.Duration) error {
	m.cfg.Log.CloseWithGoodbye()
	list := m.list.Load()
	if list == nil {
		return nil
	}
	m.stopRejoining()
	if m.name.isTaken() {
		// Peers would attribute the leave message to the other host that has the same name.
		return nil
	}
	ctx, stopPinging := context.WithCancel(m.ctx)
	defer stopPinging()
	m.wg.Go(func() {
		for ctx.Err() == nil {
			m.pingRandomPeers(ctx)
			wakeup.Sleep(ctx, broadcastPingPause)
		}
	})
	if err := list.Leave(timeout); err != nil {
		return fmt.Errorf("leave cluster: %w", err)
	}
	return nil
}

// requestBroadcast makes memberlist send its pending messages without waiting for the next gossip interval.
func (m *Membership) requestBroadcast() {
	wakeup.Send(m.broadcastWanted)
}

// runBroadcasts serves the calls of requestBroadcast until Shutdown, at a rate that falls with the cluster
// size.
func (m *Membership) runBroadcasts() {
	for {
		select {
		case <-m.broadcastWanted:
		case <-m.ctx.Done():
			return
		}
		if len(m.Members()) > 0 {
			m.pingRandomPeers(m.ctx)
			wakeup.Sleep(m.ctx, broadcastPause*time.Duration(m.cfg.scaleFactor()*m.cfg.scaleFactor()))
		}
	}
}

// pingRandomPeers pings a few random peers. This spreads memberlist's pending broadcasts, because memberlist
// attaches them to every packet that it sends.
func (m *Membership) pingRandomPeers(ctx context.Context) {
	members := slices.Clone(m.Members())
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	for _, to := range members[:min(len(members), broadcastFanout)] {
		if addr, err := netip.ParseAddrPort(to.Addr); err == nil {
			// Ping blocks until the peer responds, and the response is not needed.
			go m.list.Load().Ping(to.Name, net.TCPAddrFromAddrPort(addr))
		}
		wakeup.Sleep(ctx, broadcastPingPause)
	}
}

// exchangeState exchanges memberlist's full state with a few random peers in the background.
func (m *Membership) exchangeState() {
	members := slices.Clone(m.Members())
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	for _, to := range members[:min(len(members), broadcastFanout)] {
		m.wg.Go(func() { m.exchangeStateWith(to.Name, to.Addr) })
	}
}

func (m *Membership) exchangeStateWith(name, addr string) {
	if _, err := m.list.Load().Join([]string{addr}); err != nil {
		m.cfg.Logger.Debug("cannot exchange gossip state", "peer", name, "error", err)
	}
}

// Shutdown stops the membership without notifying the peers; call Leave first to notify them. Config.Notify is
// not called after Shutdown returns. The goroutines of memberlist may run a moment longer.
func (m *Membership) Shutdown() error {
	var err error
	m.once.Do(func() {
		m.stop()
		m.cfg.Log.Close()
		if list := m.list.Load(); list != nil {
			err = list.Shutdown()
			m.wg.Wait()
		}
	})
	return err
}

// liveNodes returns the names and addresses of all members, including this node. It does not use memberlist's
// own list, because memberlist modifies those nodes concurrently.
func (m *Membership) liveNodes() (names map[string]bool, addrs map[netip.AddrPort]bool) {
	names, addrs = map[string]bool{m.cfg.Name: true}, map[netip.AddrPort]bool{m.CurrentAddr(): true}
	for _, member := range m.Members() {
		names[member.Name] = true
		if addr, err := netip.ParseAddrPort(member.Addr); err == nil {
			addrs[addr] = true
		}
	}
	return names, addrs
}

// join exchanges memberlist's full state with the node at addr.
func (m *Membership) join(addr netip.AddrPort) error {
	_, err := m.list.Load().Join([]string{addr.String()})
	// The peers may have declared this node dead, so its refutation should be broadcast quickly.
	m.loop.inbox.put(pendingBroadcast{})
	return err
}
