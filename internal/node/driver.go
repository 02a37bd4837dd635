package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
)

const (
	// leaveTimeout bounds the goodbye to the peers.
	leaveTimeout = 500 * time.Millisecond
	// sightDelay is how long a sight waits for others, for each gossip.Crowd of nodes.
	sightDelay = 400 * time.Millisecond
	// A node that was discovered and then lost is forgotten after a day; it is looked for every so many ticks.
	forgetAfter, forgetTicks = 24 * time.Hour, 720
)

// Start makes the node a member of its cluster, unless it begins withdrawn; the port must be open. Run must follow.
func (n *Node) Start() error {
	if s := n.membership.Load(); s != nil {
		return s.members.Start()
	}
	return nil
}

// Run drives the core until ctx ends, then takes leave of the peers. After Freeze, it ends without.
func (n *Node) Run(ctx context.Context) {
	defer close(n.done)
	work, stop := context.WithCancel(context.Background())
	defer n.endPeers(true)
	defer stop()
	ticker := time.NewTicker(tickPeriod)
	defer ticker.Stop()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	tick := func() {
		n.ticks++
		n.cfg.Logger.Debug("tick", "counter", n.ticks)
		now := time.Now()
		n.step(work, cluster.LocalTick{Tick: cluster.Tick{Counter: n.ticks, Wall: Wall(now), Mono: n.clock.Mono(now)}})
		n.ticked.Store(&now)
		if n.ticks%cluster.ComparePeriod == 0 {
			n.compare(work, false)
		}
		if s := n.membership.Load(); s != nil {
			s.members.Tick()
		}
		if n.ticks == n.meetBy {
			n.missUnmet(work)
		}
		if n.ticks%forgetTicks == 0 {
			n.step(work, cluster.Ask{Request: cluster.ForgetOld{Since: now.Add(-forgetAfter)}})
		}
	}
	tick()
	n.compare(work, true)
	for _, o := range n.takeHeld() {
		n.send(work, o)
	}
	for {
		if at, ok := n.core.Deadline(); ok {
			timer.Reset(time.Until(at))
		}
		select {
		case <-n.inbox.wake:
			n.takeIn(work)
		case f := <-n.calls:
			n.catchUp(work)
			f(work)
			if n.frozen {
				return
			}
		case <-ticker.C:
			tick()
		case <-timer.C:
			n.step(work, cluster.Timer{})
		case <-ctx.Done():
			if s := n.part(); s != nil {
				n.farewell(s)
			}
			n.leaving.Wait()
			return
		}
	}
}

// takeIn lets the core take into account what has come so far. What a cluster said that the node has left is of no interest any more.
func (n *Node) takeIn(work context.Context) {
	for _, ev := range n.inbox.take() {
		if n.membership.Load() != nil || !needsMember(ev) {
			n.step(work, ev)
		}
	}
}

// catchUp is takeIn, after which the core has concluded from all events.
func (n *Node) catchUp(work context.Context) {
	if n.takeIn(work); n.core.Gathers() {
		n.step(work, cluster.Timer{})
	}
}

// step lets the core take one event into account, publishes what it sees then, and has the effects carried out.
func (n *Node) step(ctx context.Context, ev cluster.Event) {
	if n.core.NeedsTimer(ev) {
		n.step(ctx, cluster.Timer{})
	}
	effects := n.core.Step(time.Now(), ev)
	if !n.core.Gathers() {
		n.show(n.core.View())
	}
	for _, e := range effects {
		n.carryOut(ctx, e)
	}
}

var logLevels = map[cluster.Level]slog.Level{
	cluster.Debug: slog.LevelDebug, cluster.Info: slog.LevelInfo, cluster.Warn: slog.LevelWarn, cluster.Error: slog.LevelError,
	cluster.Critical: slog.LevelError + 4,
}

func (n *Node) carryOut(ctx context.Context, e cluster.Effect) {
	switch e := e.(type) {
	case cluster.Share:
		n.share(e)
	case cluster.Resync:
		if s := n.membership.Load(); s != nil {
			s.members.Resync(e.Identifier)
		}
	case cluster.Forget:
		if s := n.membership.Load(); s != nil {
			s.members.Forget(e.Identifier)
		}
	case cluster.Send:
		if n.cfg.Sent != nil {
			n.cfg.Sent(e.Order)
		}
		n.send(ctx, e.Order)
	case cluster.Execute:
		n.judged(e.ID, orderAnswer{order: e.Order})
	case cluster.Refuse:
		n.judged(e.ID, orderAnswer{refused: e.Reason})
	case cluster.Reply:
		n.reply(e)
	case cluster.SaveTerm:
		if err := n.cfg.SaveTerm(e.Term); err != nil {
			n.cfg.Logger.Error("term is not kept", "term", e.Term, "error", err)
		}
	case cluster.SaveFrozen:
		if n.cfg.SaveFrozen != nil {
			n.cfg.SaveFrozen(e.Frozen)
		}
	case cluster.DisableAutorestart:
		n.cfg.Local.DisableAutorestart(e.Namespec)
	case cluster.EnableAutorestart:
		n.cfg.Local.EnableAutorestart(e.Namespec)
	case cluster.UseArgs:
		n.cfg.Local.UseArgs(e.Namespec, e.Args)
	case cluster.End:
		n.cfg.End(e.Restart)
	case cluster.Log:
		n.cfg.Logger.Log(ctx, logLevels[e.Level], e.Message)
	}
}

func (n *Node) share(e cluster.Share) {
	if e.Delta.Forced != nil && n.cfg.Forced != nil {
		n.cfg.Forced(*e.Delta.Forced)
	}
	s := n.membership.Load()
	if s == nil {
		return
	}
	data, err := json.Marshal(e.Delta)
	if err == nil {
		err = s.log.AppendWithin(n.delayOf(e.Delta), e.Seq, data)
	}
	if err != nil { // the followers will find the number missing and ask for everything
		n.cfg.Logger.Error("change is not published", "seq", e.Seq, "error", err)
	}
}

// delayOf returns how long a change may wait for others. When many nodes find each other, a write for each sight would wake each peer twice for each node.
func (n *Node) delayOf(d cluster.Delta) time.Duration {
	if d.Instance == nil {
		return 0
	}
	return time.Duration(len(n.View().Instances)/gossip.Crowd) * sightDelay
}

func (n *Node) reply(r cluster.Reply) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.waiting[r.ID]; c != nil {
		c <- r // has room for the one reply
	}
}

// inbox is the ordered queue in front of the core. Putting never waits, so that no callback of a child or of gossip can be held up
// by the cluster.
type inbox struct {
	mu     sync.Mutex
	events []cluster.Event
	wake   chan struct{} // holds a token while there are events
}

func newInbox() *inbox { return &inbox{wake: make(chan struct{}, 1)} }

func (b *inbox) put(ev cluster.Event) {
	b.mu.Lock()
	b.events = append(b.events, ev)
	b.mu.Unlock()
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// take returns all that has come so far.
func (b *inbox) take() []cluster.Event {
	b.mu.Lock()
	defer b.mu.Unlock()
	events := b.events
	b.events = nil
	return events
}
