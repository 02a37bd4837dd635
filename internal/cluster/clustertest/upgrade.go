package clustertest

import (
	"encoding/json"

	"github.com/supvisors/supvisors/internal/cluster"
)

// upgrade simulates an in-place daemon upgrade by serializing the node's Core and restoring it. Pending client
// requests are not serialized, so upgrade does nothing while the node has any.
func (n *Node) upgrade() {
	if n.tick == 0 {
		// The node has not had its first tick yet.
		return
	}
	if n.core.FindRestartingTask() != "" {
		return // The daemon postpones the upgrade.
	}
	for _, a := range n.w.requests {
		if a.node == n && a.run == n.run && a.replies == 0 && !a.cancelled {
			return
		}
	}
	text, err := json.Marshal(n.core.Save(n.clock()))
	var saved cluster.Saved
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err == nil {
		n.core, err = cluster.Restore(n.clock(), n.cfg, saved)
	}
	if err != nil {
		n.w.violate("%s cannot go on: %v", n.label, err)
	}
}
