package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/rules"
)

// setLocalAvailability changes and publishes the availability of the local node, which may make it leave or
// rejoin the cluster.
func (c *Core) setLocalAvailability(s Availability) {
	before := c.self.availability
	if s == before {
		return
	}
	c.log(Info, "this instance is %s", s)
	c.share(Delta{Availability: &s})
	c.setAvailability(c.self, s)
	switch {
	case !s.IsMember():
		c.leaveCluster()
		c.dropRecords()
		c.dropAssignments()
		c.records.needsSave = true
		c.setStandaloneAutorestart(true)
	case !before.IsMember():
		// The Modes have changed without being published, so the next change needs a new base.
		c.share(Delta{Modes: new(c.sharedModes)})
		c.setStandaloneAutorestart(false)
		c.rejoin()
	}
}

// setLocalDrain changes and publishes how a user has drained the local node.
func (c *Core) setLocalDrain(ev LocalKeepUnmovable) {
	if ev.On != c.self.keepsUnmovable || ev.Drain != c.self.drain {
		c.self.keepsUnmovable = ev.On
		c.self.drain = ev.Drain
		c.touchNode(c.self)
		c.share(Delta{KeepUnmovable: &ev.On, Drain: ev.Drain})
	}
}

// setLocalStereotypes sets the stereotypes of the local node to the configured ones plus extra.
func (c *Core) setLocalStereotypes(extra []string) {
	i := slices.IndexFunc(c.cfg.Instances, func(id Identity) bool { return id.Identifier == c.cfg.Self })
	all := slices.Clone(c.cfg.Instances[i].Stereotypes)
	for _, name := range extra {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	c.self.id.Stereotypes = all
	c.touchNode(c.self)
	for _, app := range c.apps {
		c.touchProcesses(app)
	}
}

// rejoin lets the local node join the cluster as if it had just started. It does not wait for discovered nodes
// that were lost earlier.
func (c *Core) rejoin() {
	c.start = c.now
	for _, n := range c.nodes {
		n.hasJoined = n.state == InstanceRunning
	}
	c.admitSelf()
}

// admitSelf takes the local node through its own handshake, once it has had its first tick and is allowed to
// participate.
func (c *Core) admitSelf() {
	if c.self.state == InstanceStopped && c.suspendReason == "" && c.self.availability.IsMember() &&
		!c.lastTickAt.IsZero() {
		c.setInstance(c.self, InstanceChecking)
		c.setInstance(c.self, InstanceChecked)
	}
}

// leaveCluster marks all nodes as STOPPED, including the local node, and drops all jobs. The remaining nodes
// take over the pending starts.
func (c *Core) leaveCluster() {
	c.abortJobs()
	for _, n := range c.nodes {
		n.isInGossip = false
		c.forgetDeafness(n)
		mayHaveProcesses := n.state.isActive() || n.silentEpoch != ""
		if mayHaveProcesses && n != c.self {
			c.loseProcesses(n)
			c.setInstance(n, InstanceStopped)
		}
	}
	c.lost = nil
	c.suspendReason = ""
	c.isClone = false
	c.setInstance(c.self, InstanceStopped)
}

// setAvailability stores the availability of a node, and retries the missing starts if the node accepts processes
// again.
func (c *Core) setAvailability(n *node, s Availability) {
	before := n.availability
	n.availability = s
	// A shutdown also changes the availability, but that is not recorded as a separate fact.
	if s != before && n.state == InstanceRunning && n.shutdown == nil {
		c.recordFact(Fact{Kind: AvailabilityChanged, Node: n.id, Availability: s})
	}
	c.touchNode(n)
	if s == Serving && before != Serving && n.state == InstanceRunning {
		c.markDueOn(n)
		if c.isActingMaster() {
			c.startApplications()
		}
	}
}

// countsAsMissing reports whether the absence of a node matters to synchro_options and
// supvisors_failure_strategy. It does not matter if the node left on purpose, was discovered but never
// admitted, or has lost a nick conflict.
//
// A stored member that was never admitted does not count either, because a host that has enrolled and not started
// must not trigger supvisors_failure_strategy. At startup, awaitsDiscovery waits for it.
func (c *Core) countsAsMissing(n *node) bool {
	return !c.hasLeft(n) && (n.hasJoined || !n.isDiscovered) && n.nickOwner == nil
}

func (c *Core) setLeft(n *node, left bool) {
	if c.hasLeft(n) == left {
		return
	}
	list := slices.DeleteFunc(slices.Clone(c.self.modes.Left), func(id string) bool { return id == n.id.Identifier })
	if left {
		list = append(list, n.id.Identifier)
	}
	c.self.modes.Left = list
}

// mergeLeft copies the entries of a peer's Modes.Left for nodes that the local node has never been in contact
// with.
func (c *Core) mergeLeft(m Modes) {
	for _, id := range m.Left {
		if n := c.byID[id]; n != nil && n != c.self && n.tickAt.IsZero() {
			c.setLeft(n, true)
		}
	}
}

// drainNodes moves managed processes off the Draining nodes, skipping applications that have a job. The stops
// wait for update locks, and a stop that timed out is retried. A manual task finishes its run, or is only stopped if its
// node has to become empty. Only the Master calls it, and then runs the jobs.
func (c *Core) drainNodes() {
	if !slices.ContainsFunc(c.runningNodes(), func(n *node) bool { return n.availability == Draining }) {
		return
	}
	for _, app := range c.apps {
		if !app.rules.Managed || app.stopJob != nil || app.startJob.isCommitted() || c.hasJobOnPeer(app) {
			continue
		}
		for _, p := range app.unreplicated() {
			from := slices.DeleteFunc(p.upNodes(), func(n *node) bool {
				if n.availability != Draining {
					return true
				}
				return n.keepsUnmovable && (p.isManualTask() || !c.isMovable(p))
			})
			if len(from) == 0 || p.frozen != nil {
				continue
			}
			c.stopProcess(p, from, true, Cause{Kind: ByDrain})
			if !p.isManualTask() {
				c.issueAfterStop(newTicket(p, plan.Drain, Cause{Kind: ByDrain}))
			}
		}
	}
}

// isMovable reports whether another node could run a process that is up on a Draining node. If the application
// stays together, that node must have room for the whole application.
func (c *Core) isMovable(p *proc) bool {
	// A copy on a node that is not draining keeps running, so nothing needs to move.
	if slices.ContainsFunc(p.upNodes(), func(n *node) bool { return n.availability != Draining }) {
		return true
	}
	app, requested := p.app, c.requestedLoads()
	nodes := c.possibleNodes(p)
	moved := []*proc{p}
	known := configuredFilter(p)
	if app.rules.Distribution != rules.AllInstances {
		nodes = c.colocatedNodes(app, c.applicationNodes(app))
		moved = app.procs
		known = c.allProcessesFilter(app)
		if app.rules.Distribution == rules.SingleNode {
			known = c.machineFilter(app, nodes)
		}
	}
	return slices.ContainsFunc(nodes, func(n *node) bool {
		if app.rules.StartingStrategy == rules.Local && n != c.self {
			return false
		}
		load := c.machineLoad(n, requested)
		for _, q := range moved {
			for _, from := range q.upNodes() {
				if from.availability == Draining && !from.sharesMachine(n) {
					load += q.rules.ExpectedLoad
				}
			}
		}
		return load <= MaxLoad && firstRejection(n, []filter{c.runningFilter, known}) == ""
	})
}
