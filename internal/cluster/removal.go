package cluster

import "slices"

// When a process, an application or a node is removed, no reference to it may remain, because Restore could not
// resolve that reference after an upgrade. The functions in this file remove those references.

// dropProcess forgets a process that no node has any more.
func (c *Core) dropProcess(p *proc) {
	c.clearDone(p)
	c.clearLoss(p)
	c.conciliated = without(c.conciliated, p)
	c.failures.open = without(c.failures.open, p)
	c.failures.processes = without(c.failures.processes, p)
	c.afterStop = slices.DeleteFunc(c.afterStop, func(r restart) bool { return r.proc == p })
	isAffected := func(cmd *command) bool { return cmd.proc == p }
	c.recentStarts = slices.DeleteFunc(c.recentStarts, isAffected)
	c.dropCommands(&c.starter, isAffected)
	c.dropCommands(&c.stopper, isAffected)
}

// dropApplication removes all references to an application whose last process was removed.
func (c *Core) dropApplication(app *application) {
	c.recordFact(Fact{Kind: ApplicationRemoved, Process: app.placeholder.ns})
	delete(c.byApp, app.name)
	c.apps = without(c.apps, app)
	c.clearLoss(app.placeholder)
	c.failures.stop = without(c.failures.stop, app)
	c.failures.restart = without(c.failures.restart, app)
	c.afterStop = slices.DeleteFunc(c.afterStop, func(r restart) bool { return r.app == app })
	isAffected := func(j *job) bool { return j.app == app }
	for _, s := range []*sequencer{&c.starter, &c.stopper} {
		s.current = slices.DeleteFunc(s.current, isAffected)
		dropPlanned(s.planned, isAffected)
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
				p.assigned = nil
				c.touchProcess(p)
			}
		}
	}
	for j := range c.starter.jobs() {
		// Planned starts had only reserved the node, so they are placed again later.
		for _, group := range j.planned {
			for _, cmd := range group {
				if cmd.node == n {
					cmd.node = nil
				}
			}
		}
		j.chosenNodes = without(j.chosenNodes, n)
		j.rejected = slices.DeleteFunc(j.rejected, func(r rejection) bool { return r.node == n })
	}
	there := func(cmd *command) bool { return cmd.node == n }
	c.recentStarts = slices.DeleteFunc(c.recentStarts, there)
	c.dropCommands(&c.stopper, there)
	for _, m := range c.nodes {
		if m.nickOwner == n {
			m.nickOwner = nil
		}
	}
	c.replicas.forgetNode(n)
	c.nodes = without(c.nodes, n)
	c.voters = without(c.voters, n)
	delete(c.byID, n.id.Identifier)
	c.setLeft(n, false)
	c.forgetDeafness(n)
	c.running = nil
	c.self.setModes(c.self.modes.without(n.id.Identifier))
	c.emit(Forget{Identifier: n.id.Identifier})
}

func (c *Core) dropCommands(s *sequencer, isAffected func(*command) bool) {
	for j := range s.jobs() {
		j.current = slices.DeleteFunc(j.current, isAffected)
		j.started = slices.DeleteFunc(j.started, isAffected)
		dropPlanned(j.planned, isAffected)
	}
}

// dropPlanned removes the affected values from a plan, and deletes the sequence numbers that become empty.
func dropPlanned[T any](planned map[int][]T, isAffected func(T) bool) {
	for seq, list := range planned {
		planned[seq] = slices.DeleteFunc(list, isAffected)
		if len(planned[seq]) == 0 {
			delete(planned, seq)
		}
	}
}

func without[T comparable](list []T, v T) []T {
	return slices.DeleteFunc(list, func(w T) bool { return w == v })
}
