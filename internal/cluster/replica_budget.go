package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Roll-outs, restarts, drains and rebalances share one budget of unavailable replicas for each program. This file
// decides whether a replica may stop. replica_claims.go has the protocol by which nodes ask the Master for that.

// returnGrace is how long a roll-out waits for a replica that is starting although no command has stopped it. Such a
// replica may never become ready without the new version.
const returnGrace = 20 * time.Second

// stopPurpose says why a RUNNING replica is to be stopped.
type stopPurpose int

const (
	forRequest stopPurpose = iota // A restart or a rebalance.
	forRollout                    // A deploy, a rollback, or a node that catches up with one.
	forMove                       // The replica must leave its node, as in a drain.
)

// obstacle says why a replica may not stop now. The zero value means that it may.
type obstacle struct {
	reason string
	// isLasting is true if nothing is under way that would remove the obstacle.
	isLasting bool
}

// budget sorts the replicas of a program that should run by what they contribute to its service.
type budget struct {
	scheduler *replicaScheduler
	layout    *layout
	purpose   stopPurpose
	limit     int
	// serving counts the replicas that are RUNNING and healthy, and that no command is about to stop. It includes
	// the spare.
	serving int
	// returning lists the unavailable replicas that are expected to serve soon.
	returning []*replica
	// broken lists the replicas that have not passed their checks, or that will not run without help.
	broken []*replica
	// failed is a replica that has failed with the version of the current roll-out, or nil.
	failed *replica
}

// budgetFor returns the current budget of a program.
func (s *replicaScheduler) budgetFor(l *layout, purpose stopPurpose) *budget {
	options := l.options
	if options.IsOnAllNodes {
		options.Count = len(l.replicas)
	}
	b := &budget{scheduler: s, layout: l, purpose: purpose, limit: options.Budget()}
	for _, r := range l.replicas {
		if r.isStopped {
			continue
		}
		if l.hasFailedInRollout(r) {
			b.failed = r
		}
		h := r.holder()
		progress := s.progressOf(l, r)
		switch {
		case progress == ReplicaReady && !r.isClaimed && !h.isReplacing && r.isHealthy() && !r.isUnconfirmed:
			b.serving++
		case r.only == nil && r.index >= l.options.Count: // The replica is the spare, or a roll-out is adding it.
		case h == nil && purpose == forRollout && s.chooseReplicaNode(l, r, nil) == nil:
		case r.isClaimed, progress != ReplicaStuck && h != nil && h.isReplacing:
			b.returning = append(b.returning, r)
		case progress == ReplicaChanging && (purpose != forRollout || !s.isReturnOverdue(l, r)):
			b.returning = append(b.returning, r)
		case purpose == forMove && l.awaitsRollback(h):
			b.returning = append(b.returning, r)
		case h == nil && purpose == forMove, l.isDroppedByRollout(r), h.gate().IsTolerated():
		default:
			b.broken = append(b.broken, r)
		}
	}
	return b
}

// check returns what keeps a RUNNING replica from stopping now.
//
// Broken replicas shrink the budget, but never below one, because the command may repair them.
func (b *budget) check(r *replica) obstacle {
	h := r.holder()
	isHealthy := r.isHealthy()
	limit := b.limit
	if isHealthy {
		limit = max(limit-len(b.broken), 1)
	}
	if plan := b.layout.plan; plan != nil && b.purpose == forRollout && b.countReturning(h.node) < limit {
		limit = max(limit, plan.Parallel)
	}
	isLast := isHealthy && b.serving <= 1
	awaitsSpare := b.scheduler.checkSpare(b.layout, r, b.purpose)
	switch {
	case r.isClaimed || h.isReplacing:
		return obstacle{reason: "another command is restarting or moving it"}
	case awaitsSpare.reason != "":
		return awaitsSpare
	case b.failed != nil && b.failed != r && b.purpose == forRollout:
		return obstacle{reason: b.failed.describe() + " has failed with the new version", isLasting: true}
	case isLast && len(b.returning) > 0:
		return obstacle{reason: "it is the last replica that serves, until " + b.returning[0].describe() + " is back"}
	case len(b.returning) >= limit:
		return obstacle{reason: fmt.Sprintf("max_unavailable=%d is used up, until %s is back",
			b.limit, b.returning[0].describe())}
	case isLast && len(b.broken) > 0:
		return b.explainLast()
	}
	return obstacle{}
}

// explainLast returns the obstacle for the last replica that serves, if all others are broken.
func (b *budget) explainLast() obstacle {
	const prefix = "it is the last replica that serves, and "
	for _, r := range b.broken {
		if r.isUnconfirmed || (r.failedCheck != nil && !r.failedCheck.IsLasting) {
			return obstacle{reason: prefix + r.describe() + " has not passed its health check"}
		}
	}
	return obstacle{reason: prefix + b.broken[0].describe() + " is down or unhealthy", isLasting: true}
}

// isSpent reports whether the program cannot spare a further process until a returning replica is back.
func (b *budget) isSpent() bool {
	return len(b.returning) >= b.limit || (len(b.returning) > 0 && b.serving == 0)
}

func (b *budget) countReturning(n *node) int {
	return len(matching(b.returning, func(r *replica) bool { return r.holder() != nil && r.holder().node == n }))
}

// describe returns the name of a replica and its node, for a message.
func (r *replica) describe() string {
	if h := r.holder(); h != nil {
		return r.name + " on " + h.node.id.Nick
	}
	return r.name
}

// usesBudget reports whether the stop of a replica, which may be nil, has to fit into the budget.
func (r *replica) usesBudget() bool {
	return r != nil && !r.isStopped && r.holder().isReady() && !r.holder().info.Job
}

// hasFailedInRollout reports whether a replica fails with the version that is being rolled out or restored.
func (l *layout) hasFailedInRollout(r *replica) bool {
	h := r.holder()
	if l.plan == nil || h == nil || h.info == nil {
		return false
	}
	if target := cmp.Or(l.plan.Version, l.plan.DoubtfulVersion); target == 0 || h.info.Replica.Version != target {
		return false
	}
	hasExited := h.info.State == process.Backoff || h.info.State == process.Exited
	failsHealthCheck := h.info.Unhealthy != "" && !h.info.Gate.IsTolerated()
	return hasExited || h.info.isGivenUp() || h.info.isRetrying() || failsHealthCheck
}

// awaitsRollback reports whether h, which may be nil, is not ready and has the version that is being deployed or rolled
// back node by node. It returns false once every node has had its turn, because the roll-out then waits for replicas to
// move.
func (l *layout) awaitsRollback(h *replicaCopy) bool {
	if l.plan == nil || l.plan.EnforcesLimit || h == nil || h.info == nil || h.isReady() {
		return false
	}
	tried := cmp.Or(l.plan.Version, l.plan.WithdrawnVersion)
	return tried != 0 && h.info.Replica.Version == tried
}

// hasFailedReturn reports whether a rollback has failed on some node, and a replica of the restored version is down.
// The remaining nodes then do not wait for that replica, because the rollback blocks the deploy of a fix.
func (l *layout) hasFailedReturn() bool {
	return l.plan != nil && l.plan.DoubtfulVersion != 0 && slices.ContainsFunc(l.replicas, func(r *replica) bool {
		h := r.holder()
		return !r.isStopped && h != nil && h.info != nil && h.info.Replica.Version == l.plan.DoubtfulVersion &&
			!h.isReady()
	})
}

// isDroppedByRollout reports whether the version that is being rolled out lacks a replica, and so cannot cure it.
func (l *layout) isDroppedByRollout(r *replica) bool {
	return l.plan != nil && l.plan.Configured > 0 && !l.isScaled && r.index >= l.plan.Configured
}

// trackDowntime notes since when each replica that should run has not been RUNNING.
func (s *replicaScheduler) trackDowntime(l *layout) {
	before := l.downSince
	l.downSince = map[copyID]time.Time{}
	for _, r := range l.replicas {
		if !r.isStopped && !r.holder().isReady() {
			l.downSince[r.id()] = earliest(before[r.id()], s.core.currentTime())
		}
	}
}

// isReturnOverdue reports whether a replica that is not being moved has been down for returnGrace.
func (s *replicaScheduler) isReturnOverdue(l *layout, r *replica) bool {
	if h := r.holder(); h == nil || h.info == nil || h.isLeaving || h.info.Replica.IsDisplaced {
		return false
	}
	end := l.downSince[r.id()].Add(returnGrace)
	if end.After(s.core.currentTime()) {
		s.wake(l.program, end)
		return false
	}
	return true
}

// checkMove returns what keeps a replica on a node that it must leave. A node that has to become empty in any case
// waits only for the replicas that are on their way.
func (b *budget) checkMove(r *replica) obstacle {
	if !r.usesBudget() {
		return obstacle{}
	}
	found := b.check(r)
	if n := r.holder().node; found.isLasting && n.availability == Draining && !n.keepsUnmovable {
		return obstacle{}
	}
	return found
}

// budgets computes the budget of a program at most once for each purpose.
type budgets struct {
	scheduler *replicaScheduler
	layout    *layout
	cached    [forMove + 1]*budget
}

func (s *replicaScheduler) budgetsOf(l *layout) *budgets { return &budgets{scheduler: s, layout: l} }

func (b *budgets) get(purpose stopPurpose) *budget {
	if b.cached[purpose] == nil {
		b.cached[purpose] = b.scheduler.budgetFor(b.layout, purpose)
	}
	return b.cached[purpose]
}
