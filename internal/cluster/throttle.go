package cluster

import (
	"slices"
	"time"
)

// A node executes the orders from a peer one at a time. If it received hundreds at once, the last orders would
// time out before their turn. Each node therefore has a limited number of order slots, and a slot becomes free
// when the node reports a change of the process. Queued commands have no deadline, and are dropped if their job
// ends.

const (
	// maxOrdersInFlight is the number of unconfirmed orders that the local node may have sent to one node.
	maxOrdersInFlight = 32
	// timePerOrder is added to the timeout of an order for each order that is ahead of it.
	timePerOrder = time.Second
)

// acquireOrderSlot reports whether the order for cmd may be sent to n now, and sets the command's deadline if
// so. Otherwise it marks the command as queued.
func (c *Core) acquireOrderSlot(cmd *command, n *node) bool {
	cmd.isQueued = true
	cmd.deadline = noDeadline
	inFlight := c.ordersInFlight(n)
	if inFlight >= maxOrdersInFlight {
		return false
	}
	cmd.isQueued = false
	cmd.deadline = c.now.Add(orderMargin + time.Duration(inFlight)*timePerOrder)
	return true
}

// ordersInFlight counts the orders sent to a node for which the node has not reported a process change yet.
func (c *Core) ordersInFlight(n *node) (count int) {
	c.starter.eachCurrent(func(cmd *command) {
		if cmd.node == n && !cmd.isQueued && !cmd.hasStarted {
			count++
		}
	})
	c.stopper.eachCurrent(func(cmd *command) {
		if cmd.node == n && !cmd.isQueued && !cmd.waitsForLock && cmd.proc.infos[n].State.IsRunning() {
			count++
		}
	})
	return count
}

// resumeQueuedCommands resumes queued commands while their nodes have free order slots. A start is placed
// again, because the loads may have changed.
func (c *Core) resumeQueuedCommands() {
	freeSlots := map[*node]int{}
	// full is the last node that was found to have no free slot. Further commands for that node are skipped
	// without a lookup in freeSlots.
	var full *node
	next := func(cmd *command) bool {
		isForFullNode := full != nil && cmd.node == full
		if !cmd.isQueued || c.awaitsNewTerm(cmd) || isForFullNode {
			return false
		}
		if _, known := freeSlots[cmd.node]; !known {
			freeSlots[cmd.node] = maxOrdersInFlight - c.ordersInFlight(cmd.node)
		}
		freeSlots[cmd.node]--
		if freeSlots[cmd.node] < 0 {
			full = cmd.node
		}
		return freeSlots[cmd.node] >= 0
	}
	c.starter.resume(next, func(j *job, group []*command) {
		for _, cmd := range group {
			if !j.staysTogether() {
				cmd.node = nil
			}
		}
		c.startGroup(j, group)
	})
	c.stopper.resume(next, c.stopGroup)
}

// resume removes the commands that next selects from each current job, and passes them to startGroup again.
func (s *sequencer) resume(next func(*command) bool, startGroup func(*job, []*command)) {
	for _, j := range s.current {
		var group []*command
		j.current = slices.DeleteFunc(j.current, func(cmd *command) bool {
			if next(cmd) {
				group = append(group, cmd)
				return true
			}
			return false
		})
		startGroup(j, group)
	}
}
