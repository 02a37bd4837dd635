package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// From a list of names, every node computes the same assignments for @ and # (see numbered.go). If the rule has no
// names, and nodes can join and leave, the result depends on when it is computed. The node that assigns such a process
// therefore broadcasts the assignment, and a node that restarts receives the assignments in the Reports of its peers.
// Assignments survive an upgrade in place, but not a restart of all nodes.

// A NodeAssignment gives a node to a process that has @ or # as its identifiers rule.
type NodeAssignment struct {
	Name process.Namespec `json:"name"`
	// Rule is the identifiers rule to which the assignment applies.
	Rule string `json:"rule"`
	// Node is the identifier of the assigned node.
	Node string `json:"node"`
	// Generation counts the assignments that the process has had, including this one.
	Generation int `json:"generation"`
	// Clock is the time of the assignment, in microseconds since the Unix epoch. deriveAssignments negates it.
	Clock int64 `json:"clock,omitempty"`
}

// supersedes reports whether a replaces old. Within a generation the lower clock wins, because the later assignment
// usually comes from a node that has started without its peers.
func (a NodeAssignment) supersedes(old NodeAssignment) bool {
	return cmp.Or(cmp.Compare(a.Generation, old.Generation), cmp.Compare(old.Clock, a.Clock),
		cmp.Compare(a.Node, old.Node), cmp.Compare(a.Rule, old.Rule)) > 0
}

// sharesAssignments reports whether the local node exchanges assignments with its peers.
func (c *Core) sharesAssignments() bool {
	hasChangingNodes := c.cfg.Discovery || c.cfg.hasStoredMembers()
	return hasChangingNodes && c.self.availability.IsMember() && !c.state().isClosing()
}

// publishAssignments stores the new assignments of some processes and broadcasts them. It skips the processes whose
// identifiers rule lists nodes by name.
func (c *Core) publishAssignments(procs []*proc, clock int64) {
	procs = matching(procs, func(p *proc) bool { return p.rules.Identifiers.All })
	if len(procs) == 0 || !c.sharesAssignments() {
		return
	}
	for _, p := range procs {
		c.assignments[p.ns] = NodeAssignment{
			Name:       p.ns,
			Rule:       p.rules.Identifiers.String(),
			Node:       p.assigned.id.Identifier,
			Generation: c.assignments[p.ns].Generation + 1,
			Clock:      clock,
		}
	}
	c.share(Delta{Assignments: mapSlice(procs, func(p *proc) NodeAssignment { return c.assignments[p.ns] })})
}

// mergeAssignments keeps the assignments of a peer that supersede the known ones. It returns the known ones that the
// peer lacks.
func (c *Core) mergeAssignments(list []NodeAssignment) (lacked []NodeAssignment) {
	if !c.sharesAssignments() {
		return nil
	}
	var changed []string
	for _, a := range list {
		if known := c.assignments[a.Name]; a.supersedes(known) {
			c.assignments[a.Name] = a
			changed = appendNew(changed, a.Name.Group)
		} else if known.Generation > 0 && known != a {
			lacked = append(lacked, known)
		}
	}
	for _, name := range changed {
		if app := c.byApp[name]; app != nil {
			c.applyAssignments(app)
		}
	}
	return lacked
}

// handleNewAssignments merges the assignments that a peer has just made, and broadcasts the local ones that
// supersede them.
func (c *Core) handleNewAssignments(list []NodeAssignment) {
	if lacked := c.mergeAssignments(list); len(lacked) > 0 {
		c.share(Delta{Assignments: lacked})
	}
}

// applyAssignments gives the processes of an application the nodes that the cluster has assigned under their current
// rules.
func (c *Core) applyAssignments(app *application) {
	for _, group := range app.numberedGroups() {
		c.applyGroupAssignments(group)
	}
}

// applyGroupAssignments is applyAssignments for the processes of one program. If two processes with @ have the same
// node, the one that runs there keeps it, or else the first.
func (c *Core) applyGroupAssignments(procs []*proc) {
	keepers := map[*node]*proc{}
	for _, p := range procs {
		rule := p.rules.Identifiers
		a, ok := c.assignments[p.ns]
		if !ok || a.Rule != rule.String() {
			continue
		}
		n := c.byID[a.Node]
		if rival := keepers[n]; rule.At && rival != nil {
			if !p.runsOn(n) || rival.runsOn(n) {
				c.setAssigned(p, nil)
				continue
			}
			c.setAssigned(rival, nil)
		}
		keepers[n] = p
		c.setAssigned(p, n)
	}
}

// listAssignments returns the shared assignments of the processes that exist.
func (c *Core) listAssignments() (list []NodeAssignment) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if a, ok := c.assignments[p.ns]; ok {
				list = append(list, a)
			}
		}
	}
	return list
}

// dropAssignments forgets the shared assignments. A node must not carry them into another cluster, or over a restart
// of the whole cluster.
func (c *Core) dropAssignments() {
	for _, a := range c.listAssignments() {
		c.setAssigned(c.find(a.Name), nil)
	}
	clear(c.assignments)
}

// deriveAssignments creates the shared assignments after an upgrade from a release that did not share them. A process
// keeps the node on which it runs, or the absent node for which it waits. The others are assigned at their next start.
func (c *Core) deriveAssignments() {
	if !c.sharesAssignments() {
		return
	}
	var kept []*proc
	for _, app := range c.apps {
		for _, p := range app.unreplicated() {
			switch {
			case !p.isNumbered() || !p.rules.Identifiers.All:
			case len(p.running) == 1:
				p.assigned = p.running[0]
				kept = append(kept, p)
			case p.assigned != nil && !p.assigned.state.isActive():
				kept = append(kept, p)
			default:
				p.assigned = nil
			}
		}
	}
	// The negated clock lets these assignments win over computed ones, and over those of nodes that were upgraded earlier.
	c.publishAssignments(kept, -int64(c.wallNow()*1e6))
	for _, app := range c.apps {
		c.applyAssignments(app)
		// An earlier release may have put two processes with @ on one node. The second needs a node to move to.
		if slices.ContainsFunc(kept, func(p *proc) bool { return p.app == app && p.assigned == nil }) {
			c.assignNumbered(app)
		}
	}
}
