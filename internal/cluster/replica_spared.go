package cluster

import "slices"

// SparedReason is a clause that explains ReplicaView.IsSpared to users.
const SparedReason = "it kept its previous version to avoid an outage, and is replaced once the other replicas serve"

// IsReplacementDue reports whether the node of a spared replica should ask the budget again. A replica that serves
// waits for all others, because they may be down for a reason that would also hit its successor.
func (p *ProgramView) IsReplacementDue(r ReplicaView) bool {
	if !r.IsSpared || p.IsRollingOut || r.Progress == ReplicaChanging {
		return false
	}
	return !r.isServing() || !slices.ContainsFunc(p.Replicas, func(other ReplicaView) bool {
		hasNoNode := other.Nick == "" && other.Progress == ReplicaStuck
		return !other.isServing() && !other.IsStopped && !hasNoNode
	})
}

func (r ReplicaView) isServing() bool { return r.Progress == ReplicaReady && !r.IsUnhealthy() }
