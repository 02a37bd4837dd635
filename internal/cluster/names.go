package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// handleNameTaken suspends the local node while another node uses its name, because the peers' data under that
// name describes the other node.
func (c *Core) handleNameTaken(ev NameTaken) {
	reason := ""
	if ev.There != "" {
		reason = fmt.Sprintf("its name is in use by the node at %s; its own address is %s", ev.There, ev.Here)
	}
	c.setSuspended(reason)
	c.isClone = ev.IsConfirmed && c.suspendReason != ""
	for _, app := range c.apps {
		for _, p := range app.procs {
			c.stopOnClone(p.ns)
		}
	}
}

// stopOnClone stops a local replica or managed process while another host owns the node's name. A clone that was cut
// off has started such processes, and no Master will see them. A step may finish, and a user's own start stays.
func (c *Core) stopOnClone(ns process.Namespec) {
	if !c.isClone {
		return
	}
	p := c.find(ns)
	if p == nil || p.infos[c.self] == nil {
		return
	}
	order := Order{Namespec: ns, Cause: Cause{Kind: ByConflict}}
	switch info := p.infos[c.self]; {
	case info.IsReplica && !info.Replica.IsLeaving:
		order.Action = RemoveReplica
		c.sendOrder(c.self, order)
		c.replicas.acceptReplicaOrder(order)
	case info.IsReplica, !p.isManaged(), p.rules.WaitExit, info.Origin == OriginUser:
	case info.State.IsRunning():
		order.Action = StopProcess
		c.sendOrder(c.self, order)
	}
}

// setSuspended takes the local node out of the cluster for the given reason, or lets it rejoin if the reason is
// empty. Local processes keep running.
func (c *Core) setSuspended(reason string) {
	if c.suspendReason == reason || !c.self.availability.IsMember() {
		return
	}
	c.suspendReason = reason
	if reason == "" {
		c.log(Warn, "this instance takes part again")
		c.rejoin()
		return
	}
	c.log(Warn, "this instance does not participate in the cluster: %s", reason)
	c.abortJobs()
	c.lost = nil
	c.setInstance(c.self, InstanceStopped)
	c.self.problem = reason
	c.setDownReason(c.self, DownReason{Kind: WasRefused, Reason: reason})
}

// resolveNickConflict reports whether the discovered node n may use the nick in its Report. If two nodes have
// the same nick, a configured node keeps it, and otherwise the node that started first. All nodes therefore
// reach the same result in any order of discovery. The losing node is treated as STOPPED.
func (c *Core) resolveNickConflict(n *node, r *Report) bool {
	i := slices.IndexFunc(c.nodes, func(m *node) bool { return m != n && m.id.Nick == r.Identity.Nick })
	if i < 0 {
		return true
	}
	m := c.nodes[i]
	isOnlyEntry := m == c.self && len(c.cfg.Instances) <= 1
	configured := !m.isDiscovered && !isOnlyEntry
	switch {
	case m.canBeForgotten():
		c.forgetNode(m)
		return true
	case configured || startedFirst(m.epoch, m.id.Identifier, r.Epoch, r.Identity.Identifier):
		c.setInstance(n, InstanceStopped)
		n.contact = contactUnresponsive
		n.nickOwner = m
		n.id.Nick = n.id.Identifier
		c.setProblem(n, fmt.Sprintf("its nick %s is already used by %s", r.Identity.Nick, m.id.Identifier))
		c.setDownReason(n, DownReason{Kind: WasRefused, Reason: n.problem})
		return false
	case m == c.self:
		m.nickOwner = n
		c.setSuspended(fmt.Sprintf("its nick %s is already used by %s", r.Identity.Nick, n.id.Identifier))
	default:
		m.nickOwner = n
		c.loseContact(m, fmt.Sprintf("its nick is already used by %s", n.id.Identifier))
		m.id.Nick = m.id.Identifier
		c.touchNode(m)
	}
	return true
}

// startedFirst reports whether the first node started before the second. An epoch is a start time in
// hexadecimal nanoseconds. A shorter epoch comes from a clock that was not set yet, and counts as later.
func startedFirst(epoch, identifier, otherEpoch, other string) bool {
	return cmp.Or(len(otherEpoch)-len(epoch), cmp.Compare(epoch, otherEpoch), cmp.Compare(identifier, other)) < 0
}

// releaseNick readmits the nodes that were excluded because they had the same nick as a node that is gone.
func (c *Core) releaseNick(gone *node) {
	for _, n := range c.nodes {
		switch {
		case n.nickOwner != gone:
		case n == c.self:
			n.nickOwner = nil
			c.setSuspended("")
		default:
			n.nickOwner = nil
			c.emit(Resync{Identifier: n.id.Identifier})
		}
	}
}

// IsSuspended reports whether the local node stays out of its cluster because another node has its name or its nick.
func (v *View) IsSuspended() bool { return v.Self.State == InstanceStopped && v.Self.Problem != "" }
