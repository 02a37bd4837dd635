package rollout

import (
	"fmt"
	"slices"
	"strings"
)

// downNodes returns the nodes with which a roll-out began, and which this node cannot reach.
func (c *Core) downNodes(r *Rollout) []string {
	return slices.DeleteFunc(slices.Clone(r.Nodes), c.isUp)
}

// withdrawInMinority starts the rollback of a roll-out that has lost more than half of its nodes. Those may be running
// on the other side of a partition, where a user may have cancelled the roll-out. Nobody can cancel a final roll-out.
func (c *Core) withdrawInMinority(r *Rollout) {
	if !r.Phase.allowsRollback() || r.IsFinal {
		return
	}
	if down := c.downNodes(r); 2*len(down) > len(r.Nodes) {
		r.startRollback("", fmt.Sprintf("more than half of the nodes that took part were lost (%s): "+
			"repeat the command to continue without them", strings.Join(down, ", ")))
	}
}

// A rollback is final only if enough nodes have learned of it. During a partition, the nodes on the other side may
// complete the roll-out instead, and the completed roll-out wins when the partition ends.

// IsResultUnknown reports whether the roll-out was rolled back only on one side of a partition, and may be complete on
// the other. A user's cancellation wins in any case.
func (r *Rollout) IsResultUnknown() bool {
	return len(r.Uninformed) > 0 && !r.IsRollbackFinal && r.IsWithdrawn() && !r.IsCancelled()
}

// DescribeUnknownResult returns the message for a roll-out whose result is unknown.
func (r *Rollout) DescribeUnknownResult() string {
	return fmt.Sprintf("the result of the roll-out of %s is unknown: %s could not be reached, and may have completed "+
		"it; in that case, all nodes use it when they meet again", r.Subject.Title(r.To), strings.Join(r.Uninformed, ", "))
}

// doubtProgress orders the states that differ only in IsRollbackFinal.
func (r *Rollout) doubtProgress() int {
	if r.IsRollbackFinal {
		return 1
	}
	return 0
}

// findUninformed returns the nodes that are not known to have learned of a rollback. It returns nil if they cannot
// complete the roll-out by themselves.
func (c *Core) findUninformed(r *Rollout) (uninformed []string) {
	if r.IsCancelled() {
		return nil
	}
	for i, node := range r.Nodes {
		theirs := c.updates[node].Rollouts
		at := indexOf(theirs, r.Subject)
		isInformed := node == c.cfg.Self || at >= 0 && theirs[at].ID == r.ID && theirs[at].IsWithdrawn()
		isRequired := node == r.DataNode || r.Subject.Kind() != App && !r.IsRollback
		mayHavePassed := i < r.HealthyNodes || i < r.StartedNodes && node != r.FailedNode
		switch {
		case !isInformed:
			uninformed = append(uninformed, node)
		case isRequired && !mayHavePassed:
			return nil
		}
	}
	if 2*len(uninformed) < len(r.Nodes) {
		return nil
	}
	return uninformed
}

// resolveUnknownResult makes a rollback final once the nodes that had missed it have returned without a complete
// roll-out.
func (c *Core) resolveUnknownResult(r *Rollout) {
	if r.IsResultUnknown() && c.findUninformed(r) == nil {
		r.IsRollbackFinal = true
	}
}
