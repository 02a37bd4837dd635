package cluster

import "slices"

// When a process, an application or a node is removed, no reference to it may remain, because Restore could not
// resolve that reference after an upgrade. The functions in this file remove those references.

// dropProcess forgets a process that no node has any more.
func (c *Core) dropProcess(p *proc) {
	c.dropAssignment(p)
	c.clearDone(p)
	c.clearLoss(p)
	c.conciliated = without(c.conciliated, p)
	c.failures.open = without(c.failures.open, p)
	c.failures.processes = without(c.failures.processes, p)
	isAffected := func(t *ticket) bool { return t.proc == p }
	c.starter.recent = slices.DeleteFunc(c.starter.recent, isAffected)
	if p.ticket != nil {
		c.starter.remove(p.ticket)
	}
	if j := p.app.startJob; j != nil {
		j.started = slices.DeleteFunc(j.started, isAffected)
	}
	if j := p.app.stopJob; j != nil {
		j.drop(func(s *stop) bool { return s.proc == p })
	}
}

// dropApplication removes all references to an application whose last process was removed.
func (c *Core) dropApplication(app *application) {
	c.recordFact(Fact{Kind: ApplicationRemoved, Process: app.placeholder.ns})
	delete(c.byApp, app.name)
	c.apps = without(c.apps, app)
	c.clearLoss(app.placeholder)
	c.failures.stop = without(c.failures.stop, app)
	c.failures.restart = without(c.failures.restart, app)
	if app.startJob != nil {
		c.starter.removeJob(app.startJob)
	}
	if app.stopJob != nil {
		c.stopper.removeJob(app.stopJob)
	}
}

// forgetNode removes all references to a discovered node that is permanently gone.
func (c *Core) forgetNode(n *node) {
	c.log(Info, "instance %s is forgotten: it was removed from the member list", n)
	c.recordFact(Fact{Kind: NodeForgotten, Node: n.id})
	for _, app := range slices.Clone(c.apps) {
		for _, p := range slices.Clone(app.procs) {
			c.removeProcess(n, p.ns)
			if p.assigned == n {
				c.setAssigned(p, nil)
			}
		}
	}
	c.forgetNodeInJobs(n)
	for _, m := range c.nodes {
		if m.nickOwner == n {
			m.nickOwner = nil
		}
	}
	c.replicas.forgetNode(n)
	c.nodes = without(c.nodes, n)
	c.election.forgetNode(n)
	delete(c.byID, n.id.Identifier)
	c.setLeft(n, false)
	c.forgetDeafness(n)
	c.running = nil
	c.self.setModes(c.self.modes.without(n.id.Identifier))
	c.emit(Forget{Identifier: n.id.Identifier})
}

func (c *Core) forgetNodeInJobs(n *node) {
	isThere := func(t *ticket) bool { return t.node == n }
	namesNode := func(r rejection) bool { return r.node == n }
	for _, j := range c.starter.jobs {
		for _, t := range j.tickets {
			// The ticket had only reserved the node, so it is placed again later.
			if t.node == n {
				t.node = nil
			}
		}
		j.started = slices.DeleteFunc(j.started, isThere)
		if j.home != nil {
			j.home.nodes = without(j.home.nodes, n)
			j.home.rejected = slices.DeleteFunc(j.home.rejected, namesNode)
		}
	}
	c.starter.recent = slices.DeleteFunc(c.starter.recent, isThere)
	for _, j := range c.stopper.jobs {
		j.drop(func(s *stop) bool { return s.node == n })
	}
}

func without[T comparable](list []T, v T) []T {
	return slices.DeleteFunc(list, func(w T) bool { return w == v })
}
