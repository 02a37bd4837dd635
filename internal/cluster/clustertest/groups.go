package clustertest

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// removeLimit is how long a node tries to stop the processes of a group that it removes.
const removeLimit = 11 * time.Second

// findConfigured returns the child with the given name, or nil if it is not currently configured on the node.
func (n *Node) findConfigured(ns process.Namespec) *child {
	if ch := n.find(ns); ch != nil && !ch.isRemoved {
		return ch
	}
	return nil
}

// Update removes a process group from the node and adds it again after the time away, like a configuration
// update.
func (n *Node) Update(group string, away time.Duration) { n.update(group, away, cluster.OriginNode) }

// UpdateAsClient is like Update, but begins with a user's stop of the group, as Supervisor's own client does.
func (n *Node) UpdateAsClient(group string, away time.Duration) {
	n.announceGroupStop(group)
	n.update(group, away, cluster.OriginUser)
}

// StopGroup stops the children of a group, like "supervisorctl stop group:*" on the node.
func (n *Node) StopGroup(group string) {
	n.announceGroupStop(group)
	for _, ch := range n.procs {
		if ch.prog.Group == group {
			n.stop(ch, cluster.OriginUser)
		}
	}
}

func (n *Node) announceGroupStop(group string) {
	var stop cluster.LocalStop
	for _, ch := range n.procs {
		if ch.prog.Group == group && !ch.isRemoved {
			stop.Names = append(stop.Names, ch.info.Namespec())
		}
	}
	n.step(cluster.LocalGroupStop{Group: group})
	n.step(stop)
}

func (n *Node) update(group string, away time.Duration, origin cluster.Origin) {
	if n.core == nil || n.frozen {
		return
	}
	members := slices.DeleteFunc(slices.Clone(n.procs), func(ch *child) bool {
		return ch.prog.Group != group || ch.isRemoved
	})
	if len(members) == 0 {
		return
	}
	n.w.logf(n, "removes %s", group)
	for _, ch := range members {
		n.stop(ch, origin)
	}
	n.removeWhenStopped(members, away, n.w.now+removeLimit)
}

func (n *Node) removeWhenStopped(members []*child, away, until time.Duration) {
	n.afterInRun(100*time.Millisecond, func() {
		switch {
		case !slices.ContainsFunc(members, func(ch *child) bool { return !ch.info.State.IsStopped() }):
			// Skip the children that a concurrent update has already removed.
			members = slices.DeleteFunc(members, func(ch *child) bool { return ch.isRemoved })
			for _, ch := range members {
				ch.isRemoved = true
				ch.gen++
			}
			for _, ch := range members {
				n.forgetStart(n, ch.info.Namespec())
				n.step(cluster.LocalRemoved{Namespec: ch.info.Namespec()})
			}
			n.afterInRun(away, func() { n.add(members) })
		// Keep waiting until the deadline. After the deadline, assume that a client has restarted the
		// processes.
		case n.w.now < until:
			n.removeWhenStopped(members, away, until)
		}
	})
}

func (n *Node) add(members []*child) {
	if len(members) == 0 {
		return
	}
	group := members[0].prog.Group
	n.step(cluster.LocalGroupUpdate{Group: group})
	defer n.step(cluster.LocalGroupUpdate{Group: group, HasEnded: true})
	for _, ch := range members {
		n.w.logf(n, "adds %s", ch.info.Namespec())
		*ch = child{prog: ch.prog, gen: ch.gen + 1, info: n.initialInfo(ch.prog)}
		n.step(cluster.LocalProcess{Info: ch.info})
	}
}

// forgetStart records that no start sequence waits for a removed process, even if its start command is still in
// transit.
func (n *Node) forgetStart(on *Node, ns process.Namespec) {
	delete(n.ordered, placement{Namespec: ns, on: on.id.Identifier})
	delete(n.started, placement{Namespec: ns, on: on.id.Identifier})
}

// afterInRun calls do after the delay d, unless the node has gone down or restarted by then. If the node is
// frozen, the call is postponed until it resumes.
func (n *Node) afterInRun(d time.Duration, do func()) {
	run := n.run
	n.w.after(d, func() {
		switch {
		case n.core == nil || n.run != run:
		case n.frozen:
			n.deferred = append(n.deferred, do)
		default:
			do()
		}
	})
}

// addGroupUpdates adds configuration updates of process groups, on one node or on all nodes, to half of the
// scenarios.
func (p *plan) addGroupUpdates(rnd *rand.Rand) {
	if rnd.IntN(2) == 0 {
		return
	}
	for range 1 + rnd.IntN(8) {
		nick := pick(rnd, p.cfg.Nodes...)
		group := p.cfg.Programs[rnd.IntN(len(p.cfg.Programs))].Group
		a := action{Do: pick(rnd, "update everywhere", "update"), Node: nick, Name: group}
		a.Time = storytest.Duration(rnd.IntN(3)) * drawTime(rnd, 0, 4*time.Second)
		a.Pause = drawTime(rnd, 0, 3*time.Second)
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)+1), a)
	}
}

// checkReferences checks that the core keeps no reference to a process, application or node that has been
// removed.
func (n *Node) checkReferences() {
	saved := n.core.Save(n.clock())
	if unknown := saved.Prune(); len(unknown) > 0 {
		n.w.violate("%s still refers to %q, which do not exist any more", n.label, unknown)
	}
}
