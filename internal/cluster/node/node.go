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
	"github.com/supvisors/supvisors/internal/cluster/hlc"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/upgradegate"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// tickPeriod is the period of the tick that clients see in get_instance_info (Supervisor's TICK_5).
const tickPeriod = 5 * time.Second

// ErrShuttingDown is returned for requests to a node whose driver has stopped.
var ErrShuttingDown = errors.New("the node is shutting down")

// Config configures a [Node].
type Config struct {
	// Core configures the cluster core. New fills in Epoch, InactivityTicks, Processes, Programs and
	// WithholdsSecrets.
	Core cluster.Config
	// Gossip configures the membership. The Node fills in Name, Meta.Epoch, Log, IsIsolated and Notify.
	Gossip gossip.Config
	// Withdrawn makes the node start outside of any cluster; see [Node.Join].
	Withdrawn bool
	// Saved is the state from before an in-place upgrade. It is nil for a fresh start.
	Saved *Saved
	// Stereotypes lists the node's initial stereotypes (Supvisors' node labels) in addition to those in Core.
	Stereotypes []string
	Local       Local
	// Replicas is nil if the node runs no replicas.
	Replicas Replicas
	// Started is closed when the daemon has caught up on roll-outs and has started its process manager. No replica
	// starts on the node before that. A nil channel counts as closed.
	Started <-chan struct{}
	// TLS configures HTTP requests to peers. It is nil if the nodes use plain HTTP.
	TLS *tls.Config
	// Token is the value that Join expects as the secret if the nodes have certificates. The real gossip secret
	// is then exchanged over TLS; see gossip.Secure.
	Token string
	// HasSecret is true if the node starts with a secret or a certificate by which peers recognize each other.
	HasSecret bool
	// AuthorizeOrder returns an error if this node must reject an order from a peer. If it is nil, all orders
	// are allowed.
	AuthorizeOrder func(cluster.Order) error
	// SaveTerm persists the election term.
	SaveTerm func(term uint64) error
	// SaveFrozen persists the records that the next run of the daemon receives in Core.Frozen. It may be nil.
	SaveFrozen func([]cluster.Frozen)
	// SaveAssignments persists what the next run of the daemon receives in Core.Assignments. It may be nil.
	SaveAssignments func([]cluster.NodeAssignment)
	// SaveRecords persists what the next run of the daemon receives in Core.Records. It may block. It is needed only
	// with Core.RestoresState or Core.SavesStops.
	SaveRecords func(cluster.StoredRecords)
	// SaveSettings writes the file that the next run of the daemon receives in Core.Settings, and returns an error
	// unless it is on disk. It may block. If it is nil, every write fails.
	SaveSettings func(settings.File) error
	// OnAddressChange is called with each new "ip:port" of this node. It may be nil, and must not block.
	OnAddressChange func(address string)
	// Withdraw calls OnLeftForGood if it makes the peers forget the node. Join calls OnJoined if it succeeds.
	// The calls do not overlap. Both fields may be nil.
	OnLeftForGood, OnJoined func()
	// CheckJoin returns the reason why Join must fail, or nil. It may be nil.
	CheckJoin func() error
	// Shutdown shuts down or restarts the daemon. It must not wait for the Node.
	Shutdown func(restart bool)
	// BeforeOrder is called just before this node executes an order to start or stop a process, and the order
	// waits for it. It may be nil, and must be safe for concurrent use.
	BeforeOrder func(cluster.Order)
	// OnOrderSent is called with each order that this node issues. OnForced is called for each process that
	// this node failed to get started or stopped. Both may be nil. They run on the driver goroutine and must
	// not block.
	OnOrderSent func(cluster.Order)
	OnForced    func(cluster.Forced)
	// OnSamplesRequested is called when a peer subscribes to the statistics of this node. It may be nil, and
	// must not block.
	OnSamplesRequested func()
	// ReadRules reloads and applies the rules files of this node. It is nil if the node has no rules files. If
	// it returns an error, the old rules stay in effect.
	ReadRules func() error
	Logger    *slog.Logger
}

// Node connects the cluster core to the network and to the local process manager. Its methods are safe for
// concurrent use. The driver is the goroutine that executes [Node.Run].
type Node struct {
	cfg      Config
	clock    Clock
	core     *cluster.Core // Only the driver accesses core.
	inbox    *inbox
	view     atomic.Pointer[cluster.View]
	watchers watchers
	samples  samples
	records  recordWriter
	upgrades upgradegate.Gate
	// client sends requests to peers over the connections in pool.
	client *http.Client
	pool   *peerconn.Pool
	// membership is nil while the node is not a cluster member. Only the driver changes it.
	membership atomic.Pointer[membership]
	// senders holds the order queue of each node, by identifier. Only the driver accesses senders and ticks.
	senders map[string]*orderSender
	ticks   int
	// rejoinDeadlineTick is the tick by which the peers known before an in-place upgrade must have joined
	// again.
	rejoinDeadlineTick int
	// isFrozen is set by Freeze. Only the driver accesses it.
	isFrozen bool
	// pendingStart is Config.Started until the driver has seen it closed, and nil afterwards.
	pendingStart <-chan struct{}
	// settingsWritten is closed when the last write of the settings has ended. Only the driver accesses it.
	settingsWritten chan struct{}
	// awake is closed by wake; see IsDormant.
	awake chan struct{}
	wake  func()
	// calls carries functions that must run on the driver goroutine.
	calls chan func(context.Context)
	// reportRequests carries channels on which the driver sends the current Report. Each must have room for it.
	reportRequests chan chan<- cluster.Report
	// done is closed when the driver has returned.
	done chan struct{}
	// membershipLock holds a token while the node joins or leaves a cluster.
	membershipLock chan struct{}
	// leaving counts the memberships that have ended but are not yet shut down. Only the driver waits for it.
	leaving sync.WaitGroup
	// lastBatch is the ID of the latest call of ClaimStops.
	lastBatch atomic.Uint64
	// pendingOrders counts the orders that are queued or being delivered.
	pendingOrders atomic.Int64
	// isHoldingOrders is true while queued orders are set aside for the new binary during an in-place upgrade.
	isHoldingOrders atomic.Bool
	lastTick        atomic.Pointer[time.Time]
	revoked         atomic.Pointer[map[string]bool] // See SetRevoked.
	availability    availability
	hasSecret       atomic.Bool

	// mu guards the fields below.
	mu               sync.Mutex
	lastRequestID    uint64
	pendingReplies   map[uint64]chan cluster.Reply
	pendingDecisions map[uint64]chan orderDecision
	// heldOrders holds the orders that are handed from the old binary to the new binary in an in-place upgrade.
	heldOrders []cluster.Order
}

// New returns a Node that is not running yet.
func New(cfg Config) (*Node, error) {
	n := &Node{
		cfg:              cfg,
		clock:            NewClock(),
		inbox:            newInbox(),
		senders:          map[string]*orderSender{},
		pendingStart:     cfg.Started,
		awake:            make(chan struct{}),
		calls:            make(chan func(context.Context)),
		reportRequests:   make(chan chan<- cluster.Report),
		done:             make(chan struct{}),
		membershipLock:   make(chan struct{}, 1),
		pendingReplies:   map[uint64]chan cluster.Reply{},
		pendingDecisions: map[uint64]chan orderDecision{},
	}
	n.pool = &peerconn.Pool{Dial: n.dial, TLS: cfg.TLS, Conns: cfg.Gossip.Conns}
	n.client = &http.Client{Transport: n.pool, CheckRedirect: noRedirect}
	n.hasSecret.Store(cfg.HasSecret)
	n.samples.all = map[chan []byte]struct{}{}
	now := time.Now()
	epoch := fmt.Sprintf("%x", now.UnixNano())
	timeoutTicks := int((cfg.Gossip.NodeTimeout + tickPeriod - 1) / tickPeriod)
	n.cfg.Core.Epoch = epoch
	n.cfg.Core.Clock = new(hlc.Clock)
	n.cfg.Core.InactivityTicks = max(cfg.Gossip.InactivityTicks, timeoutTicks)
	n.cfg.Core.Processes = n.localProcesses(now)
	n.cfg.Core.Programs = n.localPrograms()
	n.cfg.Core.WithholdsSecrets = n.WithholdsSecrets()
	n.wake = sync.OnceFunc(func() { close(n.awake) })
	if !n.cfg.beginsDormant() {
		n.wake()
	}
	seq, extraPeers := uint64(0), []gossip.Peer(nil)
	if cfg.Saved == nil {
		n.core = cluster.New(now, n.cfg.Core)
	} else if err := n.restore(now, cfg.Saved); err != nil {
		return nil, err
	} else {
		seq = n.core.Report().Seq
		extraPeers = cfg.Saved.Peers
		n.cfg.Gossip.InitialAddr = cfg.Saved.InitialAddr
		n.cfg.Gossip.WasReached = cfg.Saved.Addr == cfg.Gossip.Advertise && len(cfg.Saved.Peers) > 0
		n.cfg.Gossip.NameTaken = cfg.Saved.NameTaken
		// A later membership, after Withdraw and Join, begins without that conflict.
		defer func() { n.cfg.Gossip.NameTaken = gossip.NameTaken{} }()
	}
	n.view.Store(n.core.View())
	if cfg.Core.IsStandalone {
		return n, nil
	}
	n.inbox.put(cluster.LocalStereotypes{Extra: cfg.Stereotypes})
	if cfg.Withdrawn {
		n.step(context.Background(),
			cluster.LocalAvailability{Availability: n.setWantedAvailability(cluster.Withdrawn)})
		return n, errors.Join(cfg.Gossip.Streams.Close(), cfg.Gossip.Packets.Close())
	}
	s, err := n.newMembership(seq, extraPeers)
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

// CommandClock returns the hybrid clock that orders the commands of users.
func (n *Node) CommandClock() *hlc.Clock { return n.cfg.Core.Clock }

// Clock returns the clock that the node uses for its timestamps.
func (n *Node) Clock() Clock { return n.clock }

// View returns the most recently published view of the cluster. It is never nil.
func (n *Node) View() *cluster.View { return n.view.Load() }

// Health describes the connections of the node to its peers, for monitoring.
type Health struct {
	gossip.Health
	Orders int // Orders is the number of orders that are queued or being delivered.
}

// Health returns monitoring data about the connections to the peers. It never blocks.
func (n *Node) Health() Health {
	h := Health{Orders: int(n.pendingOrders.Load())}
	if s := n.membership.Load(); s != nil {
		h.Health = s.members.Health()
	}
	return h
}

// Clones returns the hosts that this node refuses because they use the name of a running node. It never blocks.
func (n *Node) Clones() []gossip.Clone {
	if s := n.membership.Load(); s != nil {
		return s.members.Clones()
	}
	return nil
}

// LastTick returns when the driver last handled a tick, or the zero time before the first tick. Health checks
// use it. It never blocks.
func (n *Node) LastTick() time.Time {
	if at := n.lastTick.Load(); at != nil {
		return *at
	}
	return time.Time{}
}

// Changed notifies the cluster that a local process was added, changed, enabled or disabled.
func (n *Node) Changed(p LocalProcess) {
	if n.tracks(p) {
		n.inbox.put(cluster.LocalProcess{Info: n.clock.ProcessInfo(p, time.Now())})
	}
}

// Removed notifies the cluster that a local process was removed from the configuration.
func (n *Node) Removed(ns process.Namespec) {
	if !n.IsDormant() {
		n.inbox.put(cluster.LocalRemoved{Namespec: ns})
	}
}

// StoppingGroup notifies the cluster that a client is about to stop a whole group on this node.
func (n *Node) StoppingGroup(group string) {
	if !n.IsDormant() {
		n.inbox.put(cluster.LocalGroupStop{Group: group})
	}
}

// StoppingSpreadGroup notifies the cluster that a client is about to stop a whole group, wherever its members run.
func (n *Node) StoppingSpreadGroup(group string) {
	if !n.IsDormant() {
		n.inbox.put(cluster.LocalSpreadStop{Group: group})
	}
}

// Stopping notifies the cluster that a user's command is about to stop processes on this node.
func (n *Node) Stopping(stop cluster.LocalStop) {
	if !n.IsDormant() {
		n.inbox.put(stop)
	}
}

// SetStopOfAll notifies the cluster whether a "stop all" bars this node. A dormant node handles that when it wakes up.
func (n *Node) SetStopOfAll(holds bool) { n.inbox.put(cluster.LocalStopOfAll{Holds: holds}) }

// UpdatingGroup notifies the cluster that this node begins or has ended an update of a group.
func (n *Node) UpdatingGroup(group string, hasEnded bool) {
	if !n.IsDormant() {
		n.inbox.put(cluster.LocalGroupUpdate{Group: group, HasEnded: hasEnded})
	}
}

// AnnounceShutdown notifies the cluster that this node is shutting down or restarting. The node starts no more
// processes, and its running processes are about to stop.
func (n *Node) AnnounceShutdown(restart bool, by caller.Caller) {
	n.inbox.put(cluster.LocalShutdown{Shutdown: cluster.NodeShutdown{Restart: restart, By: by}})
}

// Locked notifies the cluster of the applications that hold an update lock on this node.
func (n *Node) Locked(applications []string) {
	if len(applications) > 0 {
		n.wake()
	}
	if !n.IsDormant() {
		n.inbox.put(cluster.LocalLocks{Applications: applications})
	}
}

// SetRules replaces the rules that the cluster core of this node uses. A nil set means that there are no rules
// files.
func (n *Node) SetRules(set *rules.Set) { n.inbox.put(cluster.LocalRules{Rules: set}) }

// SetVoters passes the nicks of the voters to the cluster core. A lease needs a majority of these nodes. The caller
// must not modify the slice.
func (n *Node) SetVoters(nicks []string) { n.inbox.put(cluster.LocalVoters{Nicks: nicks}) }

// SetRollouts notifies the cluster of the processes and nodes that active roll-outs affect.
func (n *Node) SetRollouts(affected cluster.LocalRollouts) { n.inbox.put(affected) }

// Ask submits a client request to the cluster and waits for the reply, or until ctx ends. The error is a
// *cluster.RequestError if the cluster rejected the request or could not fulfill it.
func (n *Node) Ask(ctx context.Context, r cluster.Request) (any, error) {
	n.wake()
	endDelay := n.delayUpgrades(ctx, r)
	defer endDelay()
	reply := make(chan cluster.Reply, 1)
	n.mu.Lock()
	n.lastRequestID++
	id := n.lastRequestID
	n.pendingReplies[id] = reply
	n.mu.Unlock()
	defer func() {
		n.mu.Lock()
		delete(n.pendingReplies, id)
		n.mu.Unlock()
	}()
	n.inbox.put(cluster.ClientRequest{ID: id, Request: r, By: caller.From(ctx)})
	select {
	case a := <-reply:
		n.AwaitRecords(ctx)
		return a.Result, a.Err
	case <-ctx.Done():
		n.inbox.put(cluster.Cancel{ID: id})
		return nil, ctx.Err()
	case <-n.done:
		return nil, ErrShuttingDown
	}
}

// snapshot returns this node's encoded Report for a peer that follows its log. It is the gossip.SnapshotFunc.
func (n *Node) snapshot(ctx context.Context) (uint64, json.RawMessage, error) {
	// Unlike runOnDriver, this request does not end a batch of events. A starting node gets one from every peer.
	reply := make(chan cluster.Report, 1)
	select {
	case n.reportRequests <- reply:
	case <-ctx.Done():
		return 0, nil, ctx.Err()
	case <-n.done:
		return 0, nil, ErrShuttingDown
	}
	report := <-reply
	// The report gets the current time, because the last tick may be old if the daemon was suspended.
	now := time.Now()
	report.Tick.Wall, report.Tick.Mono = Wall(now), n.clock.Mono(now)
	report.Replicas = n.sealSecrets(report.Replicas)
	data, err := encodeReport(report)
	return report.Seq, data, err
}

// Flush waits until the view includes all changes that were reported to the node before the call.
func (n *Node) Flush(ctx context.Context) error {
	return n.runOnDriver(ctx, func(context.Context) {})
}

// runOnDriver runs f on the driver goroutine after all events queued so far, and waits for f to return. The
// context passed to f ends when the driver stops.
func (n *Node) runOnDriver(ctx context.Context, f func(driverCtx context.Context)) error {
	ran := make(chan struct{})
	select {
	case n.calls <- func(driverCtx context.Context) { f(driverCtx); close(ran) }:
	case <-ctx.Done():
		return ctx.Err()
	case <-n.done:
		return ErrShuttingDown
	}
	<-ran
	return nil
}

// handleGossipEvent translates an event of the membership s into an event for the core.
func (n *Node) handleGossipEvent(s *membership, ev gossip.Event) {
	n.retireStaleConns(ev)
	switch ev := ev.(type) {
	case gossip.Joined:
		s.firstPeerOnce.Do(func() { close(s.firstPeerJoined) })
		n.inbox.put(cluster.PeerJoined{Identity: n.identity(ev), Run: ev.Meta.Epoch, Version: ev.Meta.Version})
	case gossip.Updated:
		n.inbox.put(cluster.PeerVersion{Identifier: ev.Name, Version: ev.Meta.Version})
	case gossip.Left:
		n.inbox.put(cluster.PeerLeft{
			Identifier: ev.Name,
			Reason:     ev.Reason.String(),
			Ended:      ev.Reason == gossip.Leaving,
		})
		if ev.Reason == gossip.Unresponsive {
			n.pool.CancelRequests(ev.Name)
		}
	case gossip.StreamFailed:
		n.inbox.put(cluster.PeerUnresponsive{
			Identifier: ev.Name,
			Reason:     ev.Err.Error(),
			RejectsUs:  errors.Is(ev.Err, gossip.ErrNotConfigured) || errors.Is(ev.Err, gossip.ErrNameInUse),
			ReceivesUs: ev.FollowsUs,
		})
	case gossip.Suspicion:
		n.inbox.put(cluster.PeerSuspected{Identifier: ev.Name, IsSuspected: ev.IsSuspected})
	case gossip.LinkCut:
		n.inbox.put(cluster.PeerLinkCut{Identifier: ev.Name})
	case gossip.AddressChanged:
		if n.cfg.OnAddressChange != nil {
			n.cfg.OnAddressChange(ev.Addr)
		}
	case gossip.NameTaken:
		n.inbox.put(cluster.NameTaken{Here: ev.Here, There: ev.There, IsConfirmed: ev.IsConfirmed})
	case gossip.NameFree:
		n.inbox.put(cluster.NameTaken{})
	case gossip.StreamSnapshot:
		report, err := decodeReport(ev.Data)
		if err != nil {
			n.cfg.Logger.Error("cannot read the state report of another node", "peer", ev.Name, "error", err)
			return
		}
		if report.Identity.Identifier != ev.Name {
			n.cfg.Logger.Error("the state report of a peer names a different node than its sender, so the "+
				"report is ignored", "peer", ev.Name, "about",
				report.Identity.Identifier)
			return
		}
		if report.Modes.IsOlder() {
			return // Gossip may learn the version of a restarted peer only after its report has arrived.
		}
		n.openSecrets(ev.Name, report.Replicas)
		n.inbox.put(cluster.PeerReport{Report: report})
	case gossip.StreamEntry:
		var delta cluster.Delta
		if err := json.Unmarshal(ev.Data, &delta); err != nil {
			n.cfg.Logger.Error("cannot read a state update from another node", "peer", ev.Name, "error", err)
			s.members.Resync(ev.Name)
			return
		}
		n.openSecrets(ev.Name, delta.Replicas)
		n.inbox.put(cluster.PeerDelta{Identifier: ev.Name, Epoch: ev.Epoch, Seq: ev.Seq, Delta: delta})
	}
}

// identity returns the identity of a peer from supvisors_list, or builds one from the data that a discovered
// peer advertises.
func (n *Node) identity(ev gossip.Joined) cluster.Identity {
	for _, id := range n.cfg.Core.Instances {
		if id.Identifier == ev.Name {
			return id
		}
	}
	return cluster.Identity{Identifier: ev.Name, Nick: ev.Name, Host: hostOf(ev.Name), Port: ev.Meta.HTTPPort}
}

// LocalGroup returns the processes of the named group that exist on this node, according to the cluster view.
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
