package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// leaveTimeout limits the time spent announcing to the peers that this node leaves.
	leaveTimeout = 500 * time.Millisecond
	// publishDelayStep is how long a change may wait for further changes, for every gossip.NodesPerScaleStep nodes.
	publishDelayStep = 20 * time.Millisecond
	// A discovered node is forgotten when it has been down for forgetAfter. The driver checks that every
	// forgetTicks ticks.
	forgetAfter, forgetTicks = 24 * time.Hour, 720
)

// Start joins the cluster, unless the node is configured as withdrawn. The daemon's port must be open. The
// caller must call Run afterwards.
func (n *Node) Start() error {
	s := n.membership.Load()
	if s == nil {
		return nil
	}
	if n.cfg.Gossip.Secure == nil && len(n.cfg.Core.Instances) > 1 { // Only such a cluster can come from Python.
		go n.watchPythonPeers(s.ctx)
	}
	return s.members.Start()
}

// Run is the driver: it feeds events to the core until ctx ends, and then announces to the peers that this node
// leaves. After Freeze, Run returns without that announcement.
func (n *Node) Run(ctx context.Context) {
	defer close(n.done)
	if n.IsDormant() {
		select {
		case <-n.awake:
		case <-ctx.Done():
			return
		}
	}
	defer n.awaitSettings()
	defer n.awaitRecordWrites()
	driverCtx, stop := context.WithCancel(context.Background())
	defer n.closeSenders(true)
	defer stop()
	period := tickPeriod
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	tick := func() {
		n.ticks++
		n.cfg.Logger.Debug("tick", "counter", n.ticks)
		now := time.Now()
		n.step(driverCtx, cluster.LocalTick{Tick: cluster.Tick{
			Counter: n.ticks,
			Wall:    Wall(now),
			Mono:    n.clock.Mono(now),
		}})
		n.lastTick.Store(&now)
		if n.ticks%cluster.ComparePeriod == 0 {
			n.syncLocalProcesses(driverCtx, false)
		}
		if s := n.membership.Load(); s != nil {
			s.members.Tick()
		}
		if n.ticks == n.rejoinDeadlineTick && !n.cfg.Core.IsStandalone {
			n.reportMissingPeers(driverCtx)
		}
		if n.ticks%forgetTicks == 0 {
			n.step(driverCtx, cluster.ClientRequest{Request: cluster.ForgetOld{Since: now.Add(-forgetAfter)}})
		}
	}
	tick()
	n.syncLocalProcesses(driverCtx, true)
	n.syncLocalPrograms(driverCtx)
	for _, o := range n.takeHeldOrders() {
		n.sendOrder(driverCtx, o)
	}
	for {
		if at, ok := n.core.Deadline(); ok {
			timer.Reset(time.Until(at))
		}
		select {
		case <-n.inbox.wake:
			n.processInbox(driverCtx)
		case f := <-n.calls:
			n.flushEvents(driverCtx)
			f(driverCtx)
			if n.isFrozen {
				return
			}
		case reply := <-n.reportRequests:
			reply <- n.core.Report()
		case <-n.pendingStart:
			// Queued events may describe the programs as they were before the node caught up.
			n.flushEvents(driverCtx)
			n.pendingStart = nil
			n.syncLocalPrograms(driverCtx)
		case <-ticker.C:
			// Queued events come before timeouts, so that an overloaded node does not blame its peers for its backlog.
			n.processInbox(driverCtx)
			if next := untilNextTick(time.Now(), len(n.View().Instances)); next != period {
				period = next
				ticker.Reset(period)
			}
			tick()
		case <-timer.C:
			n.processInbox(driverCtx)
			n.step(driverCtx, cluster.Timer{})
		case <-ctx.Done():
			if s := n.detachMembership(); s != nil {
				n.shutDownMembership(s)
			}
			n.leaving.Wait()
			return
		}
	}
}

// processInbox passes all queued events to the core. While the node is not a cluster member, it drops the
// events that require membership.
func (n *Node) processInbox(driverCtx context.Context) {
	for _, ev := range n.inbox.drain() {
		if changed, ok := ev.(cluster.LocalProgram); ok {
			ev = cluster.LocalProgram{Program: n.markOutdated(changed.Program)}
		}
		if n.membership.Load() != nil || !requiresMembership(ev) {
			n.step(driverCtx, ev)
		}
	}
}

// flushEvents is like processInbox, but also makes the core act on the events that it is batching.
func (n *Node) flushEvents(driverCtx context.Context) {
	n.processInbox(driverCtx)
	if n.core.IsBatching() {
		n.step(driverCtx, cluster.Timer{})
	}
}

// step passes one event to the core, publishes the resulting view, and performs the resulting effects.
func (n *Node) step(ctx context.Context, ev cluster.Event) {
	if n.core.NeedsTimer(ev) {
		n.step(ctx, cluster.Timer{})
	}
	effects := n.core.Step(time.Now(), ev)
	if !n.core.IsBatching() {
		n.publishView(n.core.View())
	}
	for _, e := range effects {
		n.applyEffect(ctx, e)
	}
}

var logLevels = map[cluster.Level]slog.Level{
	cluster.Debug:    slog.LevelDebug,
	cluster.Info:     slog.LevelInfo,
	cluster.Warn:     slog.LevelWarn,
	cluster.Error:    slog.LevelError,
	cluster.Critical: slog.LevelError + 4,
}

func (n *Node) applyEffect(ctx context.Context, e cluster.Effect) {
	switch e := e.(type) {
	case cluster.Share:
		n.publishDelta(e)
	case cluster.Resync:
		if s := n.membership.Load(); s != nil {
			s.members.Resync(e.Identifier)
		}
	case cluster.CancelRequests:
		n.pool.CancelRequests(e.Identifier)
	case cluster.Forget:
		n.closeSender(e.Identifier)
		n.pool.Retire(e.Identifier)
		if s := n.membership.Load(); s != nil {
			s.members.Forget(e.Identifier)
		}
	case cluster.Send:
		if n.cfg.OnOrderSent != nil {
			n.cfg.OnOrderSent(e.Order)
		}
		n.sendOrder(ctx, e.Order)
	case cluster.Execute:
		n.deliverDecision(e.ID, orderDecision{order: e.Order})
	case cluster.Refuse:
		n.deliverDecision(e.ID, orderDecision{refused: newRefusal(e)})
	case cluster.Reply:
		n.deliverReply(e)
	case cluster.SaveTerm:
		if err := n.cfg.SaveTerm(e.Term); err != nil {
			n.cfg.Logger.Error("cannot save the election term (the counter of Master "+
				"elections) to disk", "term", e.Term, "error", err)
		}
	case cluster.SaveFrozen:
		if n.cfg.SaveFrozen != nil {
			n.cfg.SaveFrozen(e.Frozen)
		}
	case cluster.SaveAssignments:
		if n.cfg.SaveAssignments != nil {
			n.cfg.SaveAssignments(e.Assignments)
		}
	case cluster.SaveRecords:
		n.records.put(e.Stored, n.cfg.SaveRecords)
	case cluster.CheckReplica:
		go n.checkReplica(ctx, e)
	case cluster.SaveSettings:
		n.saveSettings(e.File)
	case cluster.DisableAutorestart:
		n.cfg.Local.DisableAutorestart(e.Namespec)
	case cluster.EnableAutorestart:
		n.cfg.Local.EnableAutorestart(e.Namespec)
	case cluster.UseArgs:
		n.cfg.Local.UseArgs(e.Namespec, e.Args)
	case cluster.End:
		n.cfg.Shutdown(e.Restart)
	case cluster.Log:
		if n.shouldLog(e) {
			n.cfg.Logger.Log(ctx, logLevels[e.Level], e.Message)
		}
	}
}

func (n *Node) publishDelta(e cluster.Share) {
	if e.Delta.Forced != nil && n.cfg.OnForced != nil {
		n.cfg.OnForced(*e.Delta.Forced)
	}
	s := n.membership.Load()
	if s == nil {
		return
	}
	e.Delta.Replicas = n.sealSecrets(e.Delta.Replicas)
	data, err := json.Marshal(e.Delta)
	if err == nil {
		err = s.log.AppendWithin(n.publishDelay(), e.Seq, data)
	}
	// On an error, the peers will notice the gap in the entry numbers and request a snapshot.
	if err != nil {
		n.cfg.Logger.Error("cannot publish a change to the peers: they will request this node's full "+
			"state instead", "seq", e.Seq, "error", err)
	}
}

// publishDelay returns how long a change may wait, so that it is sent in one write with the changes that follow it.
// Each write wakes every peer. In a small cluster, the delay is zero.
func (n *Node) publishDelay() time.Duration {
	return time.Duration(len(n.View().Instances)/gossip.NodesPerScaleStep) * publishDelayStep
}

func (n *Node) deliverReply(r cluster.Reply) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.pendingReplies[r.ID]; c != nil {
		// The send never blocks, because the channel has room for the single reply.
		c <- r
	}
}

// inbox is the unbounded FIFO queue of events for the core. Its put method never blocks, so the cluster cannot
// delay the callbacks of child processes or of gossip.
type inbox struct {
	mu     sync.Mutex
	events []cluster.Event
	wake   chan struct{} // wake holds a token while events are queued.
}

func newInbox() *inbox { return &inbox{wake: make(chan struct{}, 1)} }

func (b *inbox) put(ev cluster.Event) {
	b.mu.Lock()
	b.events = append(b.events, ev)
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// drain removes and returns all queued events.
func (b *inbox) drain() []cluster.Event {
	b.mu.Lock()
	defer b.mu.Unlock()
	events := b.events
	b.events = nil
	return events
}
