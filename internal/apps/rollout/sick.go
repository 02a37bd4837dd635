package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// A node is sick if its disk cannot take a version, or if it is drained and has no replicas. Its failure says nothing
// about the version, so the roll-out continues without it.

// DescribeSick returns the warning about a node that is left out for the given reason.
func DescribeSick(reason string) string { return "it is left out, and catches up later: " + reason }

// IsSick reports whether the roll-out has left out a node because it is sick.
func (o *Request) IsSick(node string) bool { return slices.Contains(o.Sick, node) }

// leaveOutSick lets the roll-out continue without those of the nodes whose task has failed because they are sick. The
// last node that could judge the version stays, so that its failure counts.
func (c *Core) leaveOutSick(r *Rollout, nodes []string) {
	for _, node := range nodes {
		report := c.reportOf(node, r.Subject)
		isOtherJudge := func(other string) bool { return other != node && r.TakesPart(other) }
		if !report.isCurrent(r) || !report.IsSick || !r.TakesPart(node) || !slices.ContainsFunc(r.CodeNodes, isOtherJudge) {
			continue
		}
		r.LeftOut = append(slices.Clip(r.LeftOut), node)
		r.Sick = append(slices.Clip(r.Sick), node)
		r.addNotes(node, progress.Message("warning: "+DescribeSick(report.Error)))
		if r.Phase == Preparing && r.Migrator == node {
			r.replaceSickMigrator()
		}
	}
}

// replaceSickMigrator gives prepare_once to the next node. It does not skip a lost node, because a Master on the other
// side of a partition must make the same choice.
func (r *Rollout) replaceSickMigrator() {
	if at := slices.IndexFunc(r.CodeNodes, func(node string) bool { return !r.IsSick(node) }); at >= 0 {
		r.Migrator = r.CodeNodes[at]
	}
}

// leftOutAsLost returns the entries of LeftOut that are not sick.
func (r *Rollout) leftOutAsLost() []string {
	return slices.DeleteFunc(slices.Clone(r.LeftOut), r.IsSick)
}

// forgetObsoleteCatchUp clears the failure of a catch-up once a rollback has returned the cluster to the version that
// this node has. No task would clear it, because the node needs none.
func (c *Core) forgetObsoleteCatchUp(r *Rollout) {
	h := c.inventories[r.Subject]
	if h.Behind == "" || h.Repair || h.Unsure || !h.Committed.Is(r.Complete()) {
		return
	}
	h.Behind = ""
	h.MayRetry = false
	c.setInventory(r.Subject, h)
	c.out.Save = true
	c.notifyAll()
}
