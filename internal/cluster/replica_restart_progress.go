package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// restartNewsDelay is the longest expected delay between a replica's stop and a node learning that a restart caused it.
const restartNewsDelay = 5 * time.Second

// isRestartProgressing reports whether a restart explains all replicas that a program lacks, and none of them has
// failed. A restart does not excuse a program that was degraded before it. l.view is still the previous view.
func (s *replicaScheduler) isRestartProgressing(l *layout, replicas []ReplicaView) bool {
	wasUnexcused := l.view != nil && l.view.IsDegraded() && !l.view.IsRestarting
	if wasUnexcused && s.core.currentTime().Sub(l.view.DegradedSince) > restartNewsDelay {
		return false
	}
	isWhole := slices.ContainsFunc(l.restarts, isUnderWay)
	isProgressing := false
	for _, r := range replicas {
		if r.IsStopped || r.Progress == ReplicaReady {
			continue
		}
		if !r.isOnItsWay() {
			return false
		}
		if !isWhole && !s.isClaimedByCommand(r.Name) {
			return false
		}
		isProgressing = true
	}
	return isProgressing
}

// isOnItsWay reports whether a replica is stopping or starting on its node, and shows no failure.
func (r ReplicaView) isOnItsWay() bool {
	if r.Progress != ReplicaChanging || r.Info == nil {
		return false
	}
	return r.Info.State != process.Backoff && !r.Info.crashed() && !r.Info.isGivenUp() &&
		r.Info.Replica.FailedOn == ""
}

// isClaimedByCommand reports whether a user's command has claimed the stop of a replica. The restart of a single
// replica leaves no other trace, and keeps its claim until the replica is back.
func (s *replicaScheduler) isClaimedByCommand(name process.Namespec) bool {
	isForReplica := func(c StopClaim) bool { return !c.IsForRollout && c.replicaName() == name }
	isOwn := slices.ContainsFunc(s.claims.own, func(c *ownClaim) bool { return isForReplica(c.StopClaim) })
	return isOwn || slices.ContainsFunc(s.nodes, func(n *node) bool {
		return s.isConnected(n) && slices.ContainsFunc(s.claims.peers[n].Claims, isForReplica)
	})
}
