package cluster

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// orderPause is the minimum time between two orders that start the same copy, and the time for which a node gets no
// further order of a kind that has failed there.
const orderPause = time.Second

// sentOrder is an order about a replica that must not be repeated yet.
type sentOrder struct {
	action Action
	sentAt time.Time
	// timeout includes the time for the orders that were ahead of this one.
	timeout time.Duration
	// request is the clock of the user's request that a start follows. A later request need not wait for orderPause.
	request int64
	// isConfirmed is true for a start whose effect has been seen.
	isConfirmed bool
}

func (o sentOrder) expiry() time.Time {
	if o.isConfirmed {
		return o.sentAt.Add(orderPause)
	}
	return o.sentAt.Add(o.timeout)
}

// refusal describes an order that has failed on a node.
type refusal struct {
	action Action
	reason string
	until  time.Time
}

func (s *replicaScheduler) addCopy(l *layout, r *replica, n *node, history ReplicaHistory) {
	history.IsSpare = l.isSpare(r)
	if history.IsSpare {
		history.Succession = l.successionOf(nil, l.spare.isForced)
		history.Origin = ""
	}
	assignment := &Assignment{Program: l.name.Process, Index: r.index, ReplicaHistory: history}
	// During a roll-out, only some nodes may have port=auto.
	if l.options.HasAutoPort && (l.plan == nil || l.offers[n].HasAutoPort) {
		assignment.Port = l.options.Port + r.index
	}
	h := &replicaCopy{copyID: copyID{node: n, name: r.name}}
	order := Order{Action: AddReplica, Assignment: assignment, Cause: Cause{Kind: ByScale}}
	if s.orderReplica(l, h, order, 0) {
		r.copies = []*replicaCopy{h}
		l.countCopy(r, n)
		if l.isAboutToStart(r) {
			l.unstarted[n]++
			s.unstarted[n]++
		}
	}
}

func (s *replicaScheduler) startCopy(l *layout, r *replica) {
	h := r.holder()
	status := h.info.Replica
	order := Order{Action: StartReplica, Cause: Cause{Kind: ByScale}}
	_, wasRefused := l.refusals[h.node]
	switch {
	case (r.request.Clock > status.Request || r.isStoppedForRestart()) && !wasRefused:
		// A second attempt names no user. The request is stored, and holds even if its user has been removed.
		order.Cause = Cause{Kind: ByRequest, By: r.request.By}
	case status.WasLost || status.FailedOn != "":
		order.Cause.Kind = ByFailure
		order.Moved = status.WasLost
	}
	s.orderReplica(l, h, order, r.request.Clock)
}

// isStoppedForRestart reports whether a replica was stopped by the same caller who last asked for it to run.
func (r *replica) isStoppedForRestart() bool {
	info := r.holder().info
	return info.State == process.Stopped && info.By != "" && info.By == r.request.By.String()
}

func (s *replicaScheduler) removeCopy(l *layout, h *replicaCopy, cause Cause) {
	s.moveCopy(l, h, cause, "")
}

// moveCopy removes a copy, and says how the gate treats the replica on its next node.
func (s *replicaScheduler) moveCopy(l *layout, h *replicaCopy, cause Cause, next Succession) {
	// A copy without a process is removed once it has one. A copy that is stopping to leave needs no further order.
	if h.info == nil || (h.info.Replica.IsLeaving && h.info.State == process.Stopping) {
		return
	}
	if cause.Kind == ByConflict && s.isDuplicateLocked(l, h) {
		return
	}
	if s.orderReplica(l, h, Order{Action: RemoveReplica, Cause: cause, Succession: next}, 0) {
		h.isLeaving = true
	}
}

// orderReplica sends an order about a copy, unless the same order is in flight or has just failed, or the node has
// too many orders of the program to work on (see throttle.go). It reports whether it has sent the order.
func (s *replicaScheduler) orderReplica(l *layout, h *replicaCopy, o Order, request int64) bool {
	if last := l.orders[h.copyID]; last.action == o.Action && (!last.isConfirmed || last.request == request) {
		s.wake(l.program, last.expiry())
		return false
	}
	now := s.core.currentTime()
	if refused := l.refusals[h.node]; !s.isConnected(h.node) || (refused.action == o.Action && refused.until.After(now)) {
		return false
	}
	if l.inFlight[h.node] >= maxOrdersInFlight {
		return false
	}
	o.Namespec = process.Namespec{Group: l.name.Group, Process: h.name}
	sent := sentOrder{action: o.Action, sentAt: now, timeout: s.replicaOrderTimeout(h.node), request: request}
	o.Until = s.self.monotonicAt(sent.expiry())
	l.inFlight[h.node]++
	l.orders[h.copyID] = sent
	s.wake(l.program, sent.expiry())
	s.core.sendOrder(h.node, o)
	if h.node == s.self {
		s.acceptReplicaOrder(o) // The driver executes an order to the local node without asking the Core.
	}
	return true
}

// countOrdersInFlight counts, per node, the orders of a program that the node has not begun to execute.
func (s *replicaScheduler) countOrdersInFlight(p *program) map[*node]int {
	counts := map[*node]int{}
	for id, o := range p.orders {
		info := s.core.reportedInfo(id.node, process.Namespec{Group: p.name.Group, Process: id.name})
		if !o.isConfirmed && (info == nil || info.State != process.Stopping) {
			counts[id.node]++
		}
	}
	return counts
}

// replicaOrderTimeout returns the time that a node gets for its next order, which waits behind those of all programs.
func (s *replicaScheduler) replicaOrderTimeout(n *node) time.Duration {
	timeout := orderMargin
	for _, p := range s.programs {
		if p.layout != nil {
			timeout += time.Duration(p.layout.inFlight[n]) * timePerOrder
		}
	}
	return timeout
}

// confirmOrder notes that the order about a copy has had its effect. The info is nil if the copy was removed.
func (s *replicaScheduler) confirmOrder(p *program, id copyID, info *ProcessInfo) {
	o, ok := p.orders[id]
	switch {
	case !ok:
		return
	case info == nil, o.action == AddReplica, o.action == StopReplica && !info.isActive():
		delete(p.orders, id)
	case o.action == StartReplica && info.isActive():
		o.isConfirmed = true
		p.orders[id] = o
	default:
		return
	}
	if refused := p.refusals[id.node]; refused.action == o.action && !refused.until.After(s.core.currentTime()) {
		delete(p.refusals, id.node)
	}
}

// expireOrders forgets the orders that have timed out or whose node is gone, and sets the timer for the others.
func (s *replicaScheduler) expireOrders(p *program) {
	for id, o := range p.orders {
		switch {
		case !s.isConnected(id.node) || (id.node.shutdown != nil && o.action == AddReplica):
			delete(p.orders, id)
		case !o.expiry().After(s.core.currentTime()):
			delete(p.orders, id)
			if o.action == AddReplica {
				until := s.core.currentTime().Add(orderMargin)
				p.refusals[id.node] = refusal{action: o.action, reason: "it does not respond", until: until}
			}
		case !o.isConfirmed:
			s.wake(p, o.expiry())
		}
	}
	for _, refused := range p.refusals {
		if refused.until.After(s.core.currentTime()) {
			s.wake(p, refused.until)
		}
	}
}

// handleOrderFailed lets the order be repeated after a pause. A replica that could not be added goes to
// another node at once. That is safe even if the order did arrive, because adding a replica does not start it.
func (s *replicaScheduler) handleOrderFailed(ev OrderFailed) {
	o := ev.Order
	id := copyID{node: s.byID[o.To], name: o.Namespec.Process}
	for _, p := range s.ofApplication(o.Namespec.Group) {
		if p.orders[id].action != o.Action {
			continue
		}
		if p.refusals[id.node].reason != ev.Reason {
			s.core.log(Warn, "request to %s %s on %s was refused: %s", o.Action, o.Namespec, o.To, ev.Reason)
		}
		delete(p.orders, id)
		p.refusals[id.node] = refusal{action: o.Action, reason: ev.Reason, until: s.core.currentTime().Add(orderPause)}
		s.touch(p)
	}
}
