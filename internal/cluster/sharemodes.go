package cluster

import "time"

// When a node joins or is lost, all other nodes observe that, and each tells all its peers. In a large cluster, these
// messages would outnumber all others. There, a node other than the Master holds back its observations until its next
// tick or decision, or until its view of the nodes has stopped changing. See Modes.hasObservationsOf.

// observationDelayPerNode, multiplied by the number of nodes, is how long that view must have been unchanged.
const observationDelayPerNode = 10 * time.Millisecond

// shareModes updates the local Modes, and publishes them unless the change can wait.
func (c *Core) shareModes() {
	m := &c.self.modes
	m.Starting = c.starter.isBusy()
	m.Stopping = c.stopper.isBusy()
	m.Lost = c.lostNames()
	m.PendingStarts = c.pendingStartNames()
	m.Tickets = c.publishTickets()
	m.PendingStops = c.pendingStopNames()
	m.Jobs = c.jobNames()
	if !c.mayHoldObservations() || !m.hasDecisionsOf(&c.sharedModes) {
		c.publishModes()
	}
	// The local View shows the observations at once.
	if view := c.self.view; view != nil && !m.hasObservationsOf(&view.Modes) {
		c.touchNode(c.self)
	}
}

func (c *Core) mayHoldObservations() bool {
	isDue := !c.observationsDueAt.IsZero() && !c.now.Before(c.observationsDueAt)
	return c.hasManyNodes() && !c.isMaster() && !isDue
}

// postponeObservations restarts the wait after the state of a node has changed.
func (c *Core) postponeObservations() {
	c.observationsDueAt = c.now.Add(time.Duration(len(c.nodes)) * observationDelayPerNode)
}

// publishModes publishes the local Modes if they have changed. A node that has left the cluster publishes
// nothing, so its peers keep its last Modes and take over the pending starts listed there.
func (c *Core) publishModes() {
	m, before := &c.self.modes, c.sharedModes
	c.observationsDueAt = time.Time{}
	if m.hasDecisionsOf(&before) && m.hasObservationsOf(&before) {
		return
	}
	c.sharedModes = *m
	if c.self.availability.IsMember() {
		c.share(Delta{ModesChange: diffModes(&before, m)})
	}
	c.touchNode(c.self)
}
