package node

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/caller"
	"github.com/supvisors/supvisors/rules"
)

// tickPeriod is the period of the tick that clients see in get_instance_info (Supervisor's TICK_5).
const tickPeriod = 5 * time.Second

// ErrEnded answers requests to a node that is ending.
var ErrEnded = errors.New("the node is shutting down")

// Config is what a Node is made of.
type Config struct {
	// Core is the configuration of the cluster core; Epoch and Processes are filled in.
	Core cluster.Config
	// Gossip is the configuration of the membership; Name, Meta.Epoch, Meta.Orders, Log and Notify are filled in.
	Gossip gossip.Config
	// Withdrawn has the node begin as no member of its cluster; see Join.
	Withdrawn   bool
	Saved       *Saved   // what the node goes on with, nil for one that begins
	Stereotypes []string // of the beginning, beside those of Core
	Local       Local
	// TLS is for the orders to peers; nil when the ports speak plain HTTP.
	TLS *tls.Config
	// Token is what Join takes for the secret of the cluster where the nodes have certificates, by which the true one comes: see gossip.Secure.
	Token string
	// HasSecret is true if the node starts with a secret or a certificate by which peers recognize each other.
	HasSecret bool
	// AuthorizeOrder returns why this node refuses an order of a peer. If it is nil, all orders are authorized.
	AuthorizeOrder func(cluster.Order) error
	// SaveTerm keeps the term on disk.
	SaveTerm func(term uint64) error
	// SaveFrozen keeps the records on disk that the next run gets in Core.Frozen. It may be nil.
	SaveFrozen func([]cluster.Frozen)
	// Moved is called with each new "ip:port" of this node. It may be nil. It must not wait.
	Moved func(address string)
	// End restarts or shuts down this node. It must not wait for the Node.
	End func(restart bool)
	// Ordered is called with each order to start or stop a process, just before it is carried out on this node. It may be nil. It is called from several
	// goroutines, and the order waits for it.
	Ordered func(cluster.Order)
	// Sent is called with each order that this node gives, and Forced with each process that it could not have started or stopped. Both may be nil. The
	// driver calls them: they must not wait.
	Sent   func(cluster.Order)
	Forced func(cluster.Forced)
	// SamplesAsked is called when a peer begins to follow the statistics of this node. It may be nil. It must not wait.
	SamplesAsked func()
	// ReadRules reads the rules files of this node again and applies them; nil when it has none. The error says why the old rules stay in force.
	ReadRules func() error
	Logger    *slog.Logger
}

// Node is one node of a cluster. Its methods may be called from any goroutine.
type Node struct {
	cfg         Config
	clock       Clock
	core        *cluster.Core // driver only
	inbox       *inbox
	view        atomic.Pointer[cluster.View]
	watchers    watchers
	samples     samples
	streams     *http.Client               // for requests to peers
	orderClient *http.Client               // for the orders: it keeps the connections
	membership  atomic.Pointer[membership] // nil while the node is no member; only the driver changes it
	peers       map[string]*peer           // driver only
	ticks       int                        // driver only
	meetBy      int                        // the tick by which the peers must be met that were known before an upgrade
	frozen      bool                       // driver only
	calls       chan func(context.Context) // to be run by the driver
	done        chan struct{}              // closed when the driver has ended
	moving      chan struct{}              // holds a token while the node joins or withdraws
	leaving     sync.WaitGroup             // memberships that are over and not yet cleaned up; only the driver waits
	orders      atomic.Int64               // that are on their way to their nodes
	holding     atomic.Bool                // orders that have not begun are for the next image
	ticked      atomic.Pointer[time.Time]
	out         atomic.Pointer[map[string]bool] // see ShutOut
	standing    standing
	hasSecret   atomic.Bool

	mu      sync.Mutex
	nextAsk uint64
	waiting map[uint64]chan cluster.Reply
	judging map[uint64]chan orderAnswer
	held    []cluster.Order // for the next image, or from the one before
}

// New returns a Node that is not running yet.
func New(cfg Config) (*Node, error) {
	n := &Node{cfg: cfg, clock: NewClock(), inbox: newInbox(), peers: map[string]*peer{}, calls: make(chan func(context.Context)),
		done: make(chan struct{}), moving: make(chan struct{}, 1), waiting: map[uint64]chan cluster.Reply{}, judging: map[uint64]chan orderAnswer{}}
	n.streams, n.orderClient = n.newPeerClient(false), n.newPeerClient(true)
	n.hasSecret.Store(cfg.HasSecret)
	n.samples.all = map[chan []byte]struct{}{}
	now := time.Now()
	epoch := fmt.Sprintf("%x", now.UnixNano())
	timeoutTicks := int((cfg.Gossip.NodeTimeout + tickPeriod - 1) / tickPeriod)
	n.cfg.Core.Epoch, n.cfg.Core.InactivityTicks = epoch, max(cfg.Gossip.InactivityTicks, timeoutTicks)
	n.cfg.Core.Processes = nil
	for _, p := range cfg.Local.All() {
		n.cfg.Core.Processes = append(n.cfg.Core.Processes, n.clock.Fact(p, now))
	}
	seq, beside := uint64(0), []gossip.Peer(nil)
	if cfg.Saved == nil {
		n.core = cluster.New(now, n.cfg.Core)
	} else if err := n.goOn(now, cfg.Saved); err != nil {
		return nil, err
	} else {
		seq, beside, n.cfg.Gossip.Home = n.core.Report().Seq, cfg.Saved.Peers, cfg.Saved.Home
	}
	n.view.Store(n.core.View())
	n.inbox.put(cluster.LocalStereotypes{Beside: cfg.Stereotypes})
	if cfg.Withdrawn {
		n.step(context.Background(), cluster.LocalStanding{Standing: n.stand(cluster.Withdrawn)})
		return n, errors.Join(cfg.Gossip.Streams.Close(), cfg.Gossip.Packets.Close())
	}
	s, err := n.newMembership(seq, beside)
	if err != nil {
		return nil, err
	}
	n.membership.Store(s)
	return n, nil
}

// HasSecret reports whether peers must know a secret or have a certificate. If not, any host can pose as a peer.
func (n *Node) HasSecret() bool { return n.hasSecret.Load() }

// SetDistrust sets whether the node distrusts its peers; see [cluster.LocalDistrust].
func (n *Node) SetDistrust(on bool) { n.inbox.put(cluster.LocalDistrust{On: on}) }

// Clock returns the clock by which the node measures.
func (n *Node) Clock() Clock { return n.clock }

// View returns the cluster as it is after the last event. It is never nil.
func (n *Node) View() *cluster.View { return n.view.Load() }

// Health describes the connections of the node to its peers, for monitoring.
type Health struct {
	gossip.Health
	Orders int // that wait for delivery to their nodes, or are being delivered
}

// Health returns how well the node stands with its peers. It never blocks.
func (n *Node) Health() Health {
	h := Health{Orders: int(n.orders.Load())}
	if s := n.membership.Load(); s != nil {
		h.Health = s.members.Health()
	}
	return h
}

// Ticked returns when the driver last handled its tick, or zero before the first one. It is for health checks and never blocks.
func (n *Node) Ticked() time.Time {
	if at := n.ticked.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// Changed tells the cluster that a process of this node was added, changed, enabled or disabled.
func (n *Node) Changed(p LocalProcess) {
	n.inbox.put(cluster.LocalProcess{Info: n.clock.Fact(p, time.Now())})
}

// Removed tells the cluster that a process of this node is not configured any more.
func (n *Node) Removed(ns process.Namespec) { n.inbox.put(cluster.LocalRemoved{Namespec: ns}) }

// Ends tells the cluster that this node ends: it starts nothing any more, and its processes are about to stop.
func (n *Node) Ends(restart bool, by caller.Caller) {
	n.inbox.put(cluster.LocalEnding{Ending: cluster.Ending{Restart: restart, By: by}})
}

// Locked tells the cluster which applications hold an update lock on this node.
func (n *Node) Locked(applications []string) {
	n.inbox.put(cluster.LocalLocks{Applications: applications})
}

// SetRules has the cluster go by other rules, as far as this node is concerned; nil is for no rules files.
func (n *Node) SetRules(set *rules.Set) { n.inbox.put(cluster.LocalRules{Rules: set}) }

// SetRollouts tells the cluster which processes the roll-outs in progress affect; see [cluster.LocalRollouts].
func (n *Node) SetRollouts(scope []string) { n.inbox.put(cluster.LocalRollouts{Scope: scope}) }

// Ask brings a request of a client before the cluster and waits for the answer, as long as ctx allows. The error is a
// *cluster.RequestError when the cluster refused the request or could not fulfil it.
func (n *Node) Ask(ctx context.Context, r cluster.Request) (any, error) {
	reply := make(chan cluster.Reply, 1)
	n.mu.Lock()
	n.nextAsk++
	id := n.nextAsk
	n.waiting[id] = reply
	n.mu.Unlock()
	defer func() {
		n.mu.Lock()
		delete(n.waiting, id)
		n.mu.Unlock()
	}()
	n.inbox.put(cluster.Ask{ID: id, Request: r, By: caller.From(ctx)})
	select {
	case a := <-reply:
		return a.Result, a.Err
	case <-ctx.Done():
		n.inbox.put(cluster.Cancel{ID: id})
		return nil, ctx.Err()
	case <-n.done:
		return nil, ErrEnded
	}
}

// snapshot returns the own Report for a peer that follows this node.
func (n *Node) snapshot(ctx context.Context) (uint64, json.RawMessage, error) {
	var report cluster.Report
	if err := n.call(ctx, func(context.Context) { report = n.core.Report() }); err != nil {
		return 0, nil, err
	}
	now := time.Now() // the last tick may be old: the node may have been halted
	report.Tick.Wall, report.Tick.Mono = Wall(now), n.clock.Mono(now)
	data, err := json.Marshal(report)
	return report.Seq, data, err
}

// call runs f on the driver, after the events that came before, and waits for it. f gets the context of what the driver begins.
func (n *Node) call(ctx context.Context, f func(work context.Context)) error {
	ran := make(chan struct{})
	select {
	case n.calls <- func(work context.Context) { f(work); close(ran) }:
	case <-ctx.Done():
		return ctx.Err()
	case <-n.done:
		return ErrEnded
	}
	<-ran
	return nil
}

// heard translates what gossip tells during a membership.
func (n *Node) heard(s *membership, ev gossip.Event) {
	switch ev := ev.(type) {
	case gossip.Joined:
		s.meeting.Do(func() { close(s.met) })
		n.inbox.put(cluster.PeerJoined{Identity: n.identity(ev), Run: ev.Meta.Epoch})
	case gossip.Left:
		n.inbox.put(cluster.PeerLeft{Identifier: ev.Name, Reason: ev.Reason.String(), Ended: ev.Reason == gossip.Leaving})
	case gossip.StreamFailed:
		n.inbox.put(cluster.PeerUnheard{Identifier: ev.Name, Reason: ev.Err.Error(), Stranger: errors.Is(ev.Err, gossip.ErrStranger), Hears: ev.Reads})
	case gossip.Updated: // orders on a connection to an old address would be lost
		n.orderClient.CloseIdleConnections()
	case gossip.Moved:
		n.orderClient.CloseIdleConnections()
		if n.cfg.Moved != nil {
			n.cfg.Moved(ev.Addr)
		}
	case gossip.NameTaken:
		n.inbox.put(cluster.NameTaken{Here: ev.Here, There: ev.There})
	case gossip.NameFree:
		n.inbox.put(cluster.NameTaken{})
	case gossip.StreamSnapshot:
		var report cluster.Report
		if err := json.Unmarshal(ev.Data, &report); err != nil {
			n.cfg.Logger.Error("report of a peer cannot be read", "peer", ev.Name, "error", err)
			return
		}
		if report.Identity.Identifier != ev.Name {
			n.cfg.Logger.Error("report of a peer is about another one", "peer", ev.Name, "about", report.Identity.Identifier)
			return
		}
		n.inbox.put(cluster.PeerReport{Report: report})
	case gossip.StreamEntry:
		var delta cluster.Delta
		if err := json.Unmarshal(ev.Data, &delta); err != nil {
			n.cfg.Logger.Error("change of a peer cannot be read", "peer", ev.Name, "error", err)
			s.members.Resync(ev.Name)
			return
		}
		n.inbox.put(cluster.PeerDelta{Identifier: ev.Name, Epoch: ev.Epoch, Seq: ev.Seq, Delta: delta})
	}
}

// identity returns who a peer is: what supvisors_list says, or what a discovered peer advertises.
func (n *Node) identity(ev gossip.Joined) cluster.Identity {
	for _, id := range n.cfg.Core.Instances {
		if id.Identifier == ev.Name {
			return id
		}
	}
	return cluster.Identity{Identifier: ev.Name, Nick: ev.Name, Host: hostOf(ev.Name), Port: ev.Meta.HTTPPort}
}

// LocalGroup returns the processes of a group of this node, as the cluster knows them.
func (n *Node) LocalGroup(name string) []process.Namespec {
	v := n.View()
	var list []process.Namespec
	if app := v.Application(name); app != nil {
		for _, p := range app.Processes {
			if p.At(v.Self.Identifier) != nil {
				list = append(list, p.Namespec)
			}
		}
	}
	return list
}
