package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// Spare is the extra replica that serves a program's domain while a roll-out replaces the other replicas.
//
// PlanReplicas chooses it, and PlanTurns asks for it from the turn of its node on. The Master starts it as soon as that
// node offers the new version. The roll-out must await and soak it before it stops any replica of the program. Under
// every other plan, the scheduler removes the spare once the replicas can do without it, so no node has to restart it.
type Spare struct {
	Index int `json:"index"`
	// Node is a nick.
	Node string `json:"node"`
}

// SpareName returns the name of the spare. Spare must not be nil.
func (c *ReplicaChange) SpareName() process.Namespec { return c.replicaName(c.Spare.Index) }

// OmitSpare makes the change do without its spare, if it has one. The reason is a clause.
func (c *ReplicaChange) OmitSpare(reason string) {
	if c.Spare != nil {
		c.Spare = nil
		c.NoSpare = reason
	}
}

// DescribeNoSpare returns a line that says why a program with a domain changes without a spare, or "". A program
// with max_per_node=1 gets no line, because that option is how a user declines the spare.
func (c *ReplicaChange) DescribeNoSpare() string {
	if c.NoSpare == "" || (c.After != nil && c.After.MaxPerNode == 1) {
		return ""
	}
	return fmt.Sprintf("%s has no spare, because %s: its requests go to other replicas or wait", c.Program,
		explainNoSpare07(c.NoSpare))
}

// planSpare gives a change its spare, or the reason why it has none. A program needs none if it has no domain, or no
// RUNNING replica to replace. A program that needs sole access to its data gets neither, because that is no fault.
func (p *changePlanner) planSpare(d *changeDraft, drafts []*changeDraft) {
	if d.Before == nil || d.After == nil || !d.After.HasDomain || d.Before.IsJob {
		return
	}
	at := slices.IndexFunc(d.targets, d.replacesServingOn)
	if at < 0 || p.isUntouched(d) {
		return
	}
	n := d.targets[at]
	if d.Before.Count == 1 && p.proposal.NeedsSoleAccess(&d.ReplicaChange, n.Nick) {
		return
	}
	d.Spare = &Spare{Index: max(d.Before.Count, d.After.Count), Node: n.Nick}
	reason := cmp.Or(d.After.SpareObstacle(), d.Before.SpareObstacle(), p.findJointStop(d), d.findStandIn(),
		d.rejectSpareNode(n), p.checkSparePort(d, drafts))
	if reason != "" {
		d.OmitSpare(reason)
	}
}

// findJointStop returns why a node has to stop all old replicas before it can start a new one, or "".
func (p *changePlanner) findJointStop(d *changeDraft) string {
	switch {
	case slices.ContainsFunc(p.proposal.Nodes, func(n NodeProposal) bool { return n.MovesFiles }):
		return "the app stops while its files move to the shared folder"
	case d.After.HasAutoPort && !d.Before.HasAutoPort:
		return "it changes to port=auto"
	}
	return ""
}

// findStandIn returns why the spare cannot get its name, or "". A stand-in keeps its name until a replica serves.
func (d *changeDraft) findStandIn() string {
	if slices.ContainsFunc(d.current.Surplus, func(r ReplicaView) bool { return r.IsStandIn && r.Name == d.SpareName() }) {
		return d.SpareName().Process + " still serves in place of the replicas"
	}
	return ""
}

// replacesServingOn reports whether a node has to stop a RUNNING replica in its turn that is not withheld.
func (d *changeDraft) replacesServingOn(n *InstanceView) bool {
	return slices.ContainsFunc(d.current.Replicas, func(r ReplicaView) bool {
		return r.Nick == n.Nick && r.Progress == ReplicaReady && !r.IsSpare && !r.Gate().IsWithheld &&
			!d.StopsLast(n.Nick, r.Index)
	})
}

// rejectSpareNode returns why a node cannot take the spare, or "". The replicas that stop last still need their room.
func (d *changeDraft) rejectSpareNode(n *InstanceView) string {
	stopLast := matching(d.current.Replicas, func(r ReplicaView) bool {
		return r.Nick == n.Nick && !r.IsStopped && !r.IsSpare && d.StopsLast(n.Nick, r.Index)
	})
	if limit := d.After.MaxPerNode; limit > 0 && d.active[n.Nick]+len(stopLast) >= limit {
		return fmt.Sprintf("%s has reached max_per_node=%d", n.Nick, limit)
	}
	if reason := d.rejectNode(n); reason != "" {
		return fmt.Sprintf("%s cannot take it (%s)", n.Nick, reason)
	}
	return ""
}

// checkSparePort returns why the spare cannot have its port, or "". The port may be outside the program's new range if
// the count shrinks, and may still be in use if the version changes ports.
func (p *changePlanner) checkSparePort(d *changeDraft, drafts []*changeDraft) string {
	first := cmp.Or(d.After.Port, d.Before.Port) // A program that gets port=auto keeps its ports.
	if first == 0 {
		return ""
	}
	port := portRange{first: first + d.Spare.Index, end: first + d.Spare.Index + 1}
	if port.first > maxPort {
		return fmt.Sprintf("there is no %s", port)
	}
	for _, q := range p.view.Programs {
		for _, r := range q.Replicas {
			if r.Nick == d.Spare.Node && r.Name != d.SpareName() && r.Info != nil && r.Info.Replica.Port == port.first {
				return fmt.Sprintf("%s already uses the spare's %s", r.Name, port)
			}
		}
	}
	isSpareNode := func(n *InstanceView) bool { return n.Nick == d.Spare.Node }
	for _, other := range drafts {
		if other != d && other.After != nil && portsOf(*other.After).overlaps(port) &&
			slices.ContainsFunc(other.targets, isSpareNode) {
			return fmt.Sprintf("%s will use the spare's %s", other.Program, port)
		}
	}
	return ""
}

// shrinksWithDomain reports whether the change lowers the count of a program that has a domain in both versions.
func (c *ReplicaChange) shrinksWithDomain() bool {
	return c.keepsKind() && isNumbered(*c.After) && c.Before.HasDomain && c.After.HasDomain &&
		c.After.Count < c.Before.Count
}

// DescribeEarlyStops returns a line if replicas with a domain stop at the start of the roll-out, or "".
func (c *ReplicaChange) DescribeEarlyStops() string {
	if !c.FreesPorts || !c.shrinksWithDomain() {
		return ""
	}
	return fmt.Sprintf(
		"another program needs ports of %s, so its surplus replicas must stop before the new version is checked",
		c.Program)
}

// checkEarlyStops refuses a deploy that would stop serving replicas before a spare has passed. It accepts a rollback,
// whose version the user cannot edit, and a program that cannot have a spare.
func (p *changePlanner) checkEarlyStops(d *changeDraft) error {
	isServingSurplus := func(r ReplicaView) bool { return r.Progress == ReplicaReady && r.Index >= d.After.Count }
	reason := d.DescribeEarlyStops()
	if reason == "" || p.proposal.IsRollback || d.NoSpare != "" ||
		!slices.ContainsFunc(d.current.RegularReplicas(), isServingSurplus) {
		return nil
	}
	return fmt.Errorf("%s: give that program other ports, or first run scale %s=%d", reason,
		shellword.Quote(d.Program.String()), d.After.Count)
}
