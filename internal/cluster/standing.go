package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// localStanding changes the part that this node takes.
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

// localStereotypes has this node be what its configuration says, and what these mean.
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

// beginAnew has this node take part as after its start: who was lost before is not waited for, unless it is configured.
func (c *Core) beginAnew() {
	c.start = c.now
	for _, n := range c.nodes {
		n.joined = n.state == InstanceRunning
	}
	c.takePart()
}

// takePart lets this node into its own cluster, from its first tick on.
func (c *Core) takePart() {
	if c.self.state == InstanceStopped && c.aside == "" && c.self.standing.member() && !c.ticks.IsZero() {
		c.setInstance(c.self, InstanceChecking)
		c.setInstance(c.self, InstanceChecked)
	}
}

// leave has this node see nobody any more, nor itself. What it was about to do for the cluster is the matter of those who stay.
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

// setStanding takes over what part a node takes.
func (c *Core) setStanding(n *node, s Standing) {
	before := n.standing
	n.standing = s
	if s != before && n.state == InstanceRunning && n.ending == nil { // the end of a node changes it too
		c.record(Fact{Kind: StandingChanged, Node: n.id, Standing: s})
	}
	c.touchNode(n)
	c.returned = c.returned || s == Serving && before != Serving && n.state == InstanceRunning
}

// missed reports whether synchro_options and supvisors_failure_strategy are to mind that a node is not there: not when it took leave, nor when
// it was discovered and is yet to be let in, or has the nick of another one.
func (c *Core) missed(n *node) bool { return !c.hasLeft(n) && (n.joined || !n.found) && n.rival == nil }

// hasLeft reports whether a node took leave. It is not lost, for auto_fence neither.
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

// hearLeft believes what a peer says of nodes that this one has never met.
func (c *Core) hearLeft(m Modes) {
	for _, id := range m.Left {
		if n := c.byID[id]; n != nil && n != c.self && n.tickAt.IsZero() {
			c.setLeft(n, true)
		}
	}
}

// drain moves what is managed away from the nodes that ask for it, application by application, as far as they have no other job (Master
// only). The stops wait for update locks; one that came to nothing is tried again.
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

// movable reports whether a node could take a process that is up on one that is Draining, with all of its application if that stays together.
func (c *Core) movable(p *proc) bool {
	if slices.ContainsFunc(p.up(), func(n *node) bool { return n.standing != Draining }) { // only a copy ends
		return true
	}
	app, requested := p.app, c.requestedLoads()
	nodes := c.possible(p)
	moved := []*proc{p}
	known := knowsFilter(p)
	if app.rules.Distribution != rules.AllInstances {
		j := &job{app: app, spread: app.rules.Distribution}
		nodes, moved, known = c.joined(j, c.applicationNodes(app)), app.procs, c.wholeFilter(app)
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

// fill starts what no node could take, now that one serves again (Master only).
func (c *Core) fill() {
	if c.returned && !c.clusterBusy() {
		c.returned = false
		c.startApplications()
		c.runJobs()
	}
}
