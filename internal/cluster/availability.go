package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// setLocalAvailability changes and publishes the availability of the local node, which may make it leave or
// rejoin the cluster.
func (c *Core) localStanding(s Standing) {
	before := c.self.standing
	if s == before {
		return
	}
	c.log(Info, "this instance is %s", s)
	c.share(Delta{Standing: &s})
	c.setStanding(c.self, s)
	switch {
	case !s.member():
		c.leave()
		c.dropRecords()
		c.restartAlone(true)
	case !before.member():
		c.restartAlone(false)
		c.beginAnew()
	}
}

// setLocalStereotypes sets the stereotypes of the local node to the configured ones plus extra.
func (c *Core) localStereotypes(beside []string) {
	i := slices.IndexFunc(c.cfg.Instances, func(id Identity) bool { return id.Identifier == c.cfg.Self })
	all := slices.Clone(c.cfg.Instances[i].Stereotypes)
	for _, name := range beside {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	c.self.id.Stereotypes = all
	c.touchNode(c.self)
	for _, app := range c.apps {
		c.touchApplication(app)
	}
}

// rejoin lets the local node join the cluster as if it had just started. It does not wait for discovered nodes
// that were lost earlier.
func (c *Core) beginAnew() {
	c.start = c.now
	for _, n := range c.nodes {
		n.joined = n.state == InstanceRunning
	}
	c.takePart()
}

// admitSelf takes the local node through its own handshake, once it has had its first tick and is allowed to
// participate.
func (c *Core) takePart() {
	if c.self.state == InstanceStopped && c.aside == "" && c.self.standing.member() && !c.ticks.IsZero() {
		c.setInstance(c.self, InstanceChecking)
		c.setInstance(c.self, InstanceChecked)
	}
}

// leaveCluster marks all nodes as STOPPED, including the local node, and drops all jobs. The remaining nodes
// take over the pending starts.
func (c *Core) leave() {
	c.abortJobs()
	for _, n := range c.nodes {
		n.alive = false
		if (n.state.active() || n.muted != "") && n != c.self {
			c.loseProcesses(n)
			c.setInstance(n, InstanceStopped)
		}
	}
	c.lost = nil
	c.aside = ""
	c.setInstance(c.self, InstanceStopped)
}

// setAvailability stores the availability of a node, and notes whether the node has become available for starts
// again.
func (c *Core) setStanding(n *node, s Standing) {
	before := n.standing
	n.standing = s
	// A shutdown also changes the availability, but that is not recorded as a separate fact.
	if s != before && n.state == InstanceRunning && n.ending == nil {
		c.record(Fact{Kind: StandingChanged, Node: n.id, Standing: s})
	}
	c.touchNode(n)
	c.returned = c.returned || s == Serving && before != Serving && n.state == InstanceRunning
}

// countsAsMissing reports whether the absence of a node matters to synchro_options and
// supvisors_failure_strategy. It does not matter if the node left on purpose, was discovered but never
// admitted, or has lost a nick conflict.
func (c *Core) missed(n *node) bool { return !c.hasLeft(n) && (n.joined || !n.found) && n.rival == nil }

// hasLeft reports whether a node has left the cluster on purpose. Such a node is not treated as lost, and
// auto_fence does not isolate it.
func (c *Core) hasLeft(n *node) bool { return slices.Contains(c.self.modes.Left, n.id.Identifier) }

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
func (c *Core) hearLeft(m Modes) {
	for _, id := range m.Left {
		if n := c.byID[id]; n != nil && n != c.self && n.tickAt.IsZero() {
			c.setLeft(n, true)
		}
	}
}

// drainNodes moves managed processes off the Draining nodes, skipping applications that have a job. The stops
// wait for update locks, and a stop that timed out is retried. Only the Master calls it.
func (c *Core) drain() {
	if !slices.ContainsFunc(c.runners(), func(n *node) bool { return n.standing == Draining }) {
		return
	}
	for _, app := range c.apps {
		if !app.rules.Managed || c.hasJob(app) {
			continue
		}
		for _, p := range app.procs {
			from := slices.DeleteFunc(p.up(), func(n *node) bool {
				return n.standing != Draining || n.spares && !c.movable(p)
			})
			if len(from) > 0 && p.frozen == nil {
				c.afterStop = append(c.afterStop, restart{
					app:      app,
					proc:     p,
					cause:    Cause{Why: ByDrain},
					strategy: app.rules.StartingStrategy,
					args:     p.args,
				})
				c.stopProcess(p, from, true, Cause{Why: ByDrain})
			}
		}
	}
	c.runJobs()
}

// isMovable reports whether another node could run a process that is up on a Draining node. If the application
// stays together, that node must have room for the whole application.
func (c *Core) movable(p *proc) bool {
	// A copy on a node that is not draining keeps running, so nothing needs to move.
	if slices.ContainsFunc(p.up(), func(n *node) bool { return n.standing != Draining }) {
		return true
	}
	app, requested := p.app, c.requestedLoads()
	nodes := c.possible(p)
	moved := []*proc{p}
	known := knowsFilter(p)
	if app.rules.Distribution != rules.AllInstances {
		j := &job{app: app, spread: app.rules.Distribution}
		nodes = c.joined(j, c.applicationNodes(app))
		moved = app.procs
		known = c.wholeFilter(app)
		if j.spread == rules.SingleNode {
			known = c.machineFilter(app, nodes)
		}
	}
	return slices.ContainsFunc(nodes, func(n *node) bool {
		if app.rules.StartingStrategy == rules.Local && n != c.self {
			return false
		}
		load := c.machineLoad(n, requested)
		for _, q := range moved {
			for _, from := range q.up() {
				if from.standing == Draining && !from.sharesMachine(n) {
					load += q.rules.ExpectedLoad
				}
			}
		}
		return load <= maxLoad && firstRefusal(n, []filter{c.runningFilter, known}) == ""
	})
}

// useNewCapacity retries the start of incomplete applications after a node has become Serving again. Only the
// Master calls it.
func (c *Core) fill() {
	if c.returned && !c.clusterBusy() {
		c.returned = false
		c.startApplications()
		c.runJobs()
	}
}
