package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// handleOrderFailed ends the start or stop whose order was rejected, unless the process is already starting or
// stopping as required. It ignores unreachable nodes: if gossip loses the node, the start is placed again, and
// otherwise the order times out.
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
	switch p, n := c.find(o.Namespec), c.byID[o.To]; {
	case p == nil || n == nil:
	case o.Action == StartProcess:
		c.handleStartRefused(p, n, ev)
	// A refusal with NOT_RUNNING has arrived before the event that reports the stop of the process, or before the
	// notification that the node has restarted. A node that shuts down stops all its processes by itself.
	case o.Action == StopProcess && !ev.NotRunning && n.shutdown == nil:
		c.handleStopRefused(p, n, ev)
	}
}

func (c *Core) handleStartRefused(p *proc, n *node, ev OrderFailed) {
	t := p.ticket
	isOrderedThere := t != nil && t.node == n && t.isOrdered()
	isRunningThere := p.infos[n] != nil && p.infos[n].State.IsRunning()
	if !isOrderedThere || isRunningThere {
		return
	}
	switch {
	case ev.Overtaken:
		// The records that have arrived since the order decide. Without any, the stop is still on its way.
		isStopped := t.isWithdrawn || c.latestClock(p) == ev.Order.Stamp
		t.returnToWaiting()
		if isStopped {
			c.withdrawForUser(t)
		}
	case !c.repeatsInNewTerm(&t.delivery, ev.Order):
		c.failStart(t, ev.Reason)
	}
}

func (c *Core) handleStopRefused(p *proc, n *node, ev OrderFailed) {
	isRefused := func(s *stop) bool { return s.proc == p && s.node == n && !s.isQueued && !s.isInProgress() }
	for _, s := range c.stopper.findCurrent(isRefused) {
		switch {
		case c.repeatsInNewTerm(&s.delivery, ev.Order):
		case p.runsOn(n):
			s.end() // The process keeps running, so it must not be shown as STOPPED.
		default:
			c.failStop(s, ev.Reason)
		}
	}
}

// repeatsInNewTerm queues a refused order again if an election may have caused the refusal, and reports whether it did.
// The order keeps its deadline until it is sent.
func (c *Core) repeatsInNewTerm(d *delivery, o Order) bool {
	if !c.mayBeFromEarlierTerm(o) {
		return false
	}
	d.isQueued = true
	d.minTerm = o.Term + 1
	return true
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
	case StartProcess:
		if !c.admitStart(o) {
			c.emit(Refuse{ID: ev.ID, Reason: "a user has stopped the process since", Overtaken: true})
			return
		}
	case StopProcess:
		c.mergeOrderedStop(o)
		if p := c.find(o.Namespec); p != nil {
			p.isStoppingForRestart = o.Again && slices.Contains(p.running, c.self)
		}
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
	case n != nil && n.state == InstanceRunning && n.modes.isRestarting(o.Namespec):
	case !c.isMaster():
		c.recordPendingStart(o.Namespec)
	case n != nil && n.state == InstanceRunning && p != nil && p.runsOn(c.self):
		n.modes.PendingStarts = appendNew(slices.Clip(n.modes.PendingStarts), o.Namespec)
	}
}

// dropExpectedRestarts forgets the restarts that a node has now published. Its tickets say whether they are still owed.
func (c *Core) dropExpectedRestarts(n *node) {
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool {
		isOnlyExpected := l.isPendingStart && l.ticket == nil && !l.hasFailed && !l.isPendingStop
		return isOnlyExpected && n.state == InstanceRunning && n.modes.isRestarting(l.proc.ns)
	})
}

// isRestarting reports whether the node holds a ticket that starts the process after a stop.
func (m *Modes) isRestarting(ns process.Namespec) bool {
	return slices.ContainsFunc(m.Tickets, func(t SharedTicket) bool {
		return t.Start.Process == ns && t.Start.AwaitsStop && !t.IsInherited
	})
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
	if o.Action.Stops() {
		if runs := c.listDueDependents(to, o.Namespec); runs != nil {
			o.Dependents = &runs
		}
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
