package cluster

import (
	"time"
)

// A node executes the orders from a peer one at a time. If it received hundreds at once, the last orders would
// time out before their turn. Each node therefore has a limited number of order slots, and a slot becomes free
// when the node reports a change of the process. Queued orders have no deadline, and are dropped if their job
// ends.

const (
	// maxOrdersInFlight is the number of unconfirmed orders that the local node may have sent to one node.
	maxOrdersInFlight = 32
	// timePerOrder is added to the timeout of an order for each order that is ahead of it.
	timePerOrder = time.Second
)

// acquireOrderSlot reports whether an order may be sent to its node now, and sets its deadline if so. Otherwise it
// marks the order as queued.
func (c *Core) acquireOrderSlot(d *delivery) bool {
	d.isQueued = true
	d.deadline = noDeadline
	inFlight := c.ordersInFlight(d.node)
	if inFlight >= maxOrdersInFlight {
		return false
	}
	d.isQueued = false
	d.deadline = c.now.Add(orderMargin + time.Duration(inFlight)*timePerOrder)
	return true
}

// ordersInFlight counts the orders sent to a node for which the node has not reported a process change yet.
func (c *Core) ordersInFlight(n *node) (count int) {
	for t := range c.starter.tickets() {
		if t.node == n && t.isOrdered() && !t.hasStarted {
			count++
		}
	}
	for _, j := range c.stopper.jobs {
		for _, s := range j.current {
			if s.node == n && !s.isQueued && !s.waitsForLock && s.proc.infos[n].State.IsRunning() {
				count++
			}
		}
	}
	return count
}

// resumeQueuedOrders resumes queued orders while their nodes have free order slots. A start passes plan.Decide and is
// placed again, because the loads may have changed.
func (c *Core) resumeQueuedOrders() {
	freeSlots := map[*node]int{}
	// full is the last node that was found to have no free slot. Further orders for that node are skipped
	// without a lookup in freeSlots.
	var full *node
	takeSlot := func(d *delivery) bool {
		if !d.isQueued || c.awaitsNewTerm(d) || d.node == full {
			return false
		}
		if _, known := freeSlots[d.node]; !known {
			freeSlots[d.node] = maxOrdersInFlight - c.ordersInFlight(d.node)
		}
		freeSlots[d.node]--
		if freeSlots[d.node] < 0 {
			full = d.node
		}
		return freeSlots[d.node] >= 0
	}
	for _, t := range c.starter.find(func(t *ticket) bool { return takeSlot(&t.delivery) }) {
		reserved := t.node
		t.returnToWaiting()
		if t.proc.app.startJob.home != nil {
			t.node = reserved
		}
	}
	for _, j := range c.stopper.jobs {
		resumed := matching(j.current, func(s *stop) bool { return takeSlot(&s.delivery) })
		for _, s := range resumed {
			s.end()
		}
		for _, s := range resumed {
			c.beginStop(j, s)
		}
	}
}
