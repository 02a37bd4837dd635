package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/legacy"
)

// handleOrderFailed ends the command whose order was rejected, unless the process is already starting or
// stopping as required. It ignores unreachable nodes: if gossip loses the node, the start is placed again, and
// otherwise the command times out.
func (c *Core) handleOrderFailed(ev OrderFailed) {
	o := ev.Order
	if o.Action.ConcernsReplica() {
		c.replicas.handleOrderFailed(ev)
		return
	}
	c.log(Warn, "request to %s %s on %s was refused: %s", o.Action, o.Namespec, o.To, ev.Reason)
	// With AlreadyStarted, another node's order arrived first, and the events of that start will follow.
	if ev.Lost || ev.AlreadyStarted {
		return
	}
	s := &c.starter
	if o.Action == StopProcess {
		if legacy.IsNotRunning(ev.Reason) {
			// The refusal has arrived before the event that reports the stop of the process, or before the
			// notification that the node has restarted.
			return
		}
		s = &c.stopper
	}
	for _, j := range s.current {
		for _, cmd := range slices.Clone(j.current) {
			if cmd.proc.ns != o.Namespec || cmd.node.id.Identifier != o.To || cmd.isQueued || c.isInProgress(s, cmd) {
				continue
			}
			if o.Action == StopProcess && cmd.node.shutdown != nil {
				continue // The node stops all its processes by itself.
			}
			if c.mayBeFromEarlierTerm(o) {
				// The order is sent again in the new term. The command keeps its deadline until then.
				cmd.isQueued = true
				cmd.minTerm = o.Term + 1
				continue
			}
			if o.Action == StopProcess && cmd.proc.runsOn(cmd.node) {
				// The process keeps running, so it must not be shown as STOPPED.
				j.current = without(j.current, cmd)
				continue
			}
			c.failCommand(s, j, cmd, ev.Reason)
		}
	}
}

// handleOrderReceived accepts or rejects an order. It rejects orders from isolated nodes, orders from an
// earlier term or for another epoch, expired orders, and all orders after the local node has left the cluster.
func (c *Core) handleOrderReceived(ev OrderReceived) {
	o := ev.Order
	if n := c.byID[o.From]; n != nil && n.state == InstanceIsolated {
		c.log(Warn, "request to %s %s from %s refused: the sender is isolated", o.Action, o.Namespec, n)
		c.emit(Refuse{ID: ev.ID, Reason: "the sender is isolated"})
		return
	}
	if n := c.byID[o.From]; n != nil && c.isDeaf(n) {
		c.emit(Refuse{ID: ev.ID, Reason: "the sender does not receive the updates of this instance"})
		return
	}
	if latest := c.currentTerm(); o.Term < latest {
		c.log(Warn, "request to %s %s from %s refused: it is from election term %d, and the current term is %d",
			o.Action, o.Namespec, o.From, o.Term,
			latest)
		c.emit(Refuse{ID: ev.ID, Reason: "the request is from an earlier election term"})
		return
	}
	if o.Epoch != "" && o.Epoch != c.self.epoch {
		c.log(Warn, "request to %s %s from %s refused: the sender has not noticed the restart of this instance",
			o.Action, o.Namespec, o.From)
		c.emit(Refuse{ID: ev.ID, Reason: "the instance was restarted"})
		return
	}
	if c.isLate(o) {
		c.log(Warn, "request to %s %s from %s refused: it arrived too late", o.Action, o.Namespec, o.From)
		c.emit(Refuse{ID: ev.ID, Reason: "the request arrived too late"})
		return
	}
	if !c.self.availability.IsMember() {
		c.emit(Refuse{ID: ev.ID, Reason: "this instance has left the cluster"})
		return
	}
	if reason := c.replicas.checkReplicaOrder(o); reason != "" {
		c.emit(Refuse{ID: ev.ID, Reason: reason})
		return
	}
	switch o.Action {
	case AddReplica, StopReplica, RemoveReplica:
		c.replicas.acceptReplicaOrder(o)
	case StopProcess:
		if o.Again && o.From != c.cfg.Self {
			c.expectRestart(o)
		}
	case ForgetLost:
		c.forgetLost(o.ExtraArgs)
	case RestartCluster, ShutdownCluster:
		if err := c.endCluster(o.Action == RestartCluster); err != nil {
			c.emit(Refuse{ID: ev.ID, Reason: err.Error()})
			return
		}
	}
	c.emit(Execute{ID: ev.ID, Order: o})
}

// expectRestart remembers the start that must follow a stop order, in case the sender is lost. If the Master
// recorded that start as its own, it would run it immediately. So the Master adds it to its copy of the
// sender's Modes, whose next update may arrive later than the order.
func (c *Core) expectRestart(o Order) {
	n, p := c.byID[o.From], c.find(o.Namespec)
	switch {
	case !c.isMaster():
		c.recordPendingStart(o.Namespec)
	case n != nil && n.state == InstanceRunning && p != nil && p.runsOn(c.self):
		n.modes.PendingStarts = appendNew(slices.Clip(n.modes.PendingStarts), o.Namespec)
	}
}

// isLate reports whether an order has expired. Without a tick from the sender, the age of the order is unknown.
// The order then counts as expired only if the local node has just resumed from a suspension.
func (c *Core) isLate(o Order) bool {
	if n := c.byID[o.From]; n != nil && !n.tickAt.IsZero() {
		return o.Until > 0 && n.monotonicAt(c.now) > o.Until
	}
	return o.Until > 0 && c.now.Sub(c.resumedAt) < tickPeriod
}

// currentTerm returns the local election term, or that of the Master if the local node has yet to adopt it.
func (c *Core) currentTerm() uint64 {
	if m := c.masterNode(); m != nil {
		return max(c.self.modes.Term, m.modes.Term)
	}
	return c.self.modes.Term
}

// sendOrder fills in the sender, the term and the default expiry of an order, and emits it for the given node.
func (c *Core) sendOrder(to *node, o Order) {
	o.From = c.cfg.Self
	o.To = to.id.Identifier
	o.Term = c.currentTerm()
	if o.Until == 0 {
		o.Until = c.self.monotonicAt(c.now.Add(orderMargin))
	}
	if verb := orderVerbs[o.Action]; verb != "" {
		c.log(Info, "process %s requested to %s on %s", o.Namespec, verb, to)
	}
	c.emit(Send{Order: o})
}

var orderVerbs = map[Action]string{
	StartProcess:  "start",
	StopProcess:   "stop",
	StartReplica:  "start",
	StopReplica:   "stop",
	RemoveReplica: "stop",
}
