package cluster

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// With a fixed list of nodes, every node computes the same assignments for @ and # (see numbered.go). If nodes can join
// and leave, the result depends on when it is computed. The node that assigns a process therefore tells the others, and
// a node that restarts learns the assignments from its peers. They are not stored on disk.

// A NodeAssignment gives a node to a process that has @ or # in its identifiers rule.
type NodeAssignment struct {
	Name process.Namespec `json:"name"`
	// Rule is the identifiers rule to which the assignment applies.
	Rule string `json:"rule"`
	// Node is the identifier of the assigned node.
	Node string `json:"node"`
	// Generation counts the assignments that the process has had, including this one.
	Generation int `json:"generation"`
	// Clock is the time of the assignment, in microseconds since the Unix epoch.
	Clock int64 `json:"clock,omitempty"`
}

// supersedes reports whether a replaces old. Within a generation the earlier assignment wins, so that a node which has
// started without its peers does not move their processes.
func (a NodeAssignment) supersedes(old NodeAssignment) bool {
	return cmp.Or(cmp.Compare(a.Generation, old.Generation), cmp.Compare(old.Clock, a.Clock),
		cmp.Compare(a.Node, old.Node), cmp.Compare(a.Rule, old.Rule)) > 0
}

// An assignmentSet holds assignments by name. They outlive the removal of a process, because only some nodes may see
// the moment during an update in which no node has it.
type assignmentSet map[process.Namespec]NodeAssignment

// maxOrphanAssignments limits the assignments of processes that no node has any more.
const maxOrphanAssignments = 10_000

// sharesAssignments reports whether the local node exchanges assignments with its peers.
func (c *Core) sharesAssignments() bool {
	hasChangingNodes := c.cfg.Discovery || c.cfg.hasStoredMembers()
	return hasChangingNodes && c.self.availability.IsMember() && !c.state().isClosing()
}

// findSharedNode returns the node that the cluster has assigned to a process under its current rule, or nil.
func (c *Core) findSharedNode(p *proc) *node {
	if a, ok := c.assignments[p.ns]; ok && a.Rule == p.rules.Identifiers.String() {
		return c.byID[a.Node]
	}
	return nil
}

// publishAssignments tells the peers the nodes that the local node has just given to some processes.
func (c *Core) publishAssignments(procs []*proc, clock int64) {
	if len(procs) == 0 || !c.sharesAssignments() {
		return
	}
	list := mapSlice(procs, func(p *proc) NodeAssignment {
		return NodeAssignment{
			Name:       p.ns,
			Rule:       p.rules.Identifiers.String(),
			Node:       p.assigned.id.Identifier,
			Generation: c.assignments[p.ns].Generation + 1,
			Clock:      clock,
		}
	})
	c.mergeAssignments(list)
	c.share(Delta{Assignments: list})
}

// mergeAssignments keeps the assignments that supersede the known ones. If the process, its rule or the node is not
// known yet, applySharedNodes applies the assignment later.
func (c *Core) mergeAssignments(list []NodeAssignment) {
	if !c.sharesAssignments() {
		return
	}
	for _, a := range list {
		if !a.supersedes(c.assignments[a.Name]) {
			continue
		}
		c.assignments[a.Name] = a
		if p := c.find(a.Name); p != nil && p.isNumbered() && a.Rule == p.rules.Identifiers.String() {
			c.setAssigned(p, c.byID[a.Node])
		}
	}
	if len(c.assignments) > maxOrphanAssignments && len(c.assignments)-len(c.listAssignments()) > maxOrphanAssignments {
		maps.DeleteFunc(c.assignments, func(name process.Namespec, _ NodeAssignment) bool { return c.find(name) == nil })
	}
}

// listAssignments returns the assignments of the processes that exist.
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

// deriveAssignments follows an upgrade from a release in which each node had its own assignments. A process keeps the
// node on which it runs, or the absent node for which it waits. All other processes are assigned at their next start.
func (c *Core) deriveAssignments() {
	if !c.sharesAssignments() {
		return
	}
	var kept []*proc
	for _, app := range c.apps {
		for _, group := range app.numberedGroups() {
			var taken []*node
			for _, p := range group {
				n := p.assigned
				if len(p.running) == 1 {
					n = p.running[0]
				} else if n != nil && n.state.isActive() {
					n = nil
				}
				rule := p.rules.Identifiers
				if !slices.Contains(c.allowedNodes(rule), n) || rule.At && slices.Contains(taken, n) {
					n = nil
				}
				if p.assigned = n; n != nil {
					kept, taken = append(kept, p), appendNew(taken, n)
				}
			}
		}
	}
	c.publishAssignments(kept, 0) // The zero clock precedes all assignments that other nodes have computed.
}
