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
