package rollout

import "slices"

// NodeState is the progress of a roll-out on one node. The values are sent to clients, so they must not change.
type NodeState string

// These are the values of NodeState.
const (
	NodeWaiting     NodeState = "waiting"
	NodeChanging    NodeState = "changing"
	NodeHealthy     NodeState = "healthy"   // The node has changed, and has passed its health check.
	NodeChanged     NodeState = "changed"   // The node has changed in a final roll-out, which continues after failures.
	NodeLeftOut     NodeState = "left_out"  // The node was lost or sick, and the roll-out continued without it.
	NodeFailed      NodeState = "failed"    // The node caused the rollback.
	NodeUnchanged   NodeState = "unchanged" // The rollback started before the node's turn.
	NodeRollingBack NodeState = "rolling_back"
	NodeRolledBack  NodeState = "rolled_back"
	NodeUnknown     NodeState = "unknown" // The rollback has failed on some nodes, which RollbackErrors describes.
)

// IsWithdrawn reports whether the nodes are rolling back or have rolled back.
func (r *Rollout) IsWithdrawn() bool { return RollingBack <= r.Phase && r.Phase <= RollbackFailed }

// NodeState returns the progress of the node r.Nodes[i].
func (r *Rollout) NodeState(i int) NodeState {
	switch {
	case slices.Contains(r.LeftOut, r.Nodes[i]):
		return NodeLeftOut
	case r.IsWithdrawn() && r.Nodes[i] == r.FailedNode:
		return NodeFailed
	case r.IsWithdrawn() && i >= r.StartedNodes:
		return NodeUnchanged
	case r.Phase == RollingBack:
		return NodeRollingBack
	case r.Phase == RolledBack:
		return NodeRolledBack
	case r.Phase == RollbackFailed:
		return NodeUnknown
	case i >= r.StartedNodes:
		return NodeWaiting
	case i >= r.HealthyNodes:
		return NodeChanging
	case r.IsFinal:
		return NodeChanged
	}
	return NodeHealthy
}
