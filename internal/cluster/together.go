package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/rules"
)

// This file places the applications that stay on one node (SINGLE_INSTANCE) or on one host (SINGLE_NODE).

// home is the place that a job has chosen for an application that stays together.
type home struct {
	nodes []*node
	// rejected says why each node was rejected, if nodes is empty.
	rejected rejections
	// strategy chooses among the nodes.
	strategy rules.StartingStrategy
}

// placeTogether runs at the first start of a job. It chooses a home with room for the whole start sequence, and
// reserves a node for each ticket of that sequence.
func (c *Core) placeTogether(first *ticket, obstacles []plan.Obstacle) {
	j := first.proc.app.startJob
	waiting := matching(j.tickets, func(t *ticket) bool { return t.HasBegun && !t.IsUnderWay && !t.isForHost() })
	slices.SortStableFunc(waiting, func(a, b *ticket) int {
		return cmp.Compare(a.Position(a.proc.rules.StartSequence), b.Position(b.proc.rules.StartSequence))
	})
	for _, t := range waiting {
		t.node = nil
	}
	j.home = c.chooseHome(j, c.findGivenNick(waiting), first.strategy, obstacles)
	if len(j.home.nodes) == 0 {
		c.log(Warn, "application %s: no instance has capacity for the whole application (%s)", j.app.name, j.home.rejected)
	}
	for _, t := range waiting {
		// A running process gets no reservation. If it exits before its turn, it is placed in the remaining
		// capacity.
		if !t.proc.state.IsRunning() && t.OnlyOn == "" {
			t.node, _ = c.chooseStartNode(j.app, t.limit(j.home.nodes), j.home.strategy, t.proc.rules.ExpectedLoad,
				triedFilter(t), configuredFilter(t.proc))
		}
	}
}

// mustLeaveHome reports whether a host step has failed on the home before anything else has started there.
func (j *startJob) mustLeaveHome(obstacles []plan.Obstacle) bool {
	isBarred := func(n *node) bool {
		o := findObstacle(obstacles, n)
		return o.IsBarred() && o.Step.Scope == rules.HostScope
	}
	isPlaced := func(p *proc) bool {
		return !p.isHostStep() && (p.state.IsRunning() || p.hasTicketUnderWay())
	}
	return slices.ContainsFunc(j.home.nodes, isBarred) && !slices.ContainsFunc(j.app.procs, isPlaced)
}

// findGivenNick returns the nick of the node that one of the tickets names, or on which an update has replaced its
// process. The whole application must then start on that host. It returns "" if there is no such node.
func (c *Core) findGivenNick(tickets []*ticket) string {
	for _, t := range tickets {
		if nick := cmp.Or(t.OnlyOn, t.limitedTo); nick != "" {
			return nick
		}
		if n := c.updatedNode(t); n != nil && c.mayRunOn(t.proc, n) && c.allProcessesFilter(t.proc.app)(n) == "" {
			return n.id.Nick
		}
	}
	return ""
}

func (c *Core) chooseHome(j *startJob, nick string, strategy rules.StartingStrategy, obstacles []plan.Obstacle) *home {
	app, load := j.app, 0
	for _, p := range app.sequencedProcs() {
		if !p.state.IsRunning() {
			load += p.rules.ExpectedLoad
		}
	}
	allowed := c.applicationNodes(app)
	known := c.allProcessesFilter(app)
	if app.rules.Distribution == rules.SingleNode {
		known = c.machineFilter(app, allowed)
	}
	candidates := matching(c.colocatedNodes(app, allowed), func(n *node) bool { return nick == "" || n.id.Nick == nick })
	untried := combineFilters(j.untriedFilter, barredFilter(obstacles), c.stopOfAllFilter(j.tickets...))
	n, rejected := preferPrepared(obstacles, untried, func(accepted filter) (*node, rejections) {
		return c.chooseStartNode(app, candidates, strategy, load, accepted, known)
	})
	switch {
	case n == nil:
		return &home{rejected: rejected, strategy: strategy}
	case app.rules.Distribution == rules.SingleInstance:
		return &home{nodes: []*node{n}, strategy: strategy}
	}
	return &home{nodes: matching(allowed, n.sharesMachine), strategy: strategy}
}

// colocatedNodes returns the given nodes on which the application already runs, or for SINGLE_NODE those on the
// same host. If there are no such nodes, it returns all given nodes.
func (c *Core) colocatedNodes(app *application, nodes []*node) []*node {
	var there []*node
	for _, p := range app.unreplicated() {
		if !p.isHostStep() { // Such a step may be preparing another host for a later application.
			there = append(there, p.upNodes()...)
		}
	}
	with := matching(nodes, func(n *node) bool {
		return c.runningFilter(n) == "" && slices.ContainsFunc(there, func(m *node) bool {
			return m == n || (app.rules.Distribution == rules.SingleNode && m.sharesMachine(n))
		})
	})
	if len(with) == 0 {
		return nodes
	}
	return with
}

// isLosingHome reports whether all nodes of the job's home are shutting down. Its starts then wait for moveTogether,
// because they would fail on those nodes.
func (j *startJob) isLosingHome() bool {
	if j.home == nil {
		return false
	}
	// A node is FAILED until the jobs have reacted to its loss.
	isRemaining := func(n *node) bool { return n.state == InstanceRunning || n.state == InstanceFailed }
	remaining := matching(j.home.nodes, isRemaining)
	return len(remaining) > 0 && !slices.ContainsFunc(remaining, func(n *node) bool { return n.shutdown == nil })
}

// moveTogether makes the jobs whose home is lost choose another one. The processes that had already started there are
// started again.
func (c *Core) moveTogether(gone *node) {
	isRunning := func(n *node) bool { return n.state == InstanceRunning }
	for _, j := range c.starter.jobs {
		if j.home == nil || !slices.Contains(j.home.nodes, gone) || slices.ContainsFunc(j.home.nodes, isRunning) {
			continue
		}
		for _, t := range j.started {
			if t.proc.ticket == nil && slices.ContainsFunc(c.lost, func(l loss) bool { return l.proc == t.proc }) {
				c.starter.recent = without(c.starter.recent, t)
				c.starter.add(t)
			}
		}
		for _, t := range slices.Clone(j.tickets) {
			t.IsRetry = t.IsRetry || t.IsUnderWay
			t.returnToWaiting()
			t.noteChangeCount()
			if t.Kind == plan.Step {
				c.starter.remove(t) // The new host gets the steps that it lacks.
			}
		}
		j.started = nil
		j.home = nil
		c.log(Info, "application %s starts elsewhere: %s is lost", j.app.name, gone)
	}
}

// allProcessesFilter accepts the nodes on which all processes of an application are configured and enabled.
func (c *Core) allProcessesFilter(app *application) filter {
	return func(n *node) string {
		for _, p := range app.unreplicated() {
			if reason := configuredFilter(p)(n); reason != "" {
				return reason
			}
		}
		return ""
	}
}

// machineFilter accepts a node if the allowed nodes of its host together have all processes of an application.
func (c *Core) machineFilter(app *application, nodes []*node) filter {
	return func(n *node) string {
		for _, p := range app.unreplicated() {
			if !slices.ContainsFunc(nodes, func(m *node) bool {
				return n.sharesMachine(m) && configuredFilter(p)(m) == ""
			}) {
				return "no node on its host is configured to run " + p.ns.String()
			}
		}
		return ""
	}
}
