package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// The process manager replaces the replicas of its node in batches. For each batch, it names the replicas that are
// left, and the Core claims their stops and says which of them may go.

const (
	// lastingObstacleTimeout is how long a blocked batch waits if no work in progress would unblock the batch.
	lastingObstacleTimeout = 30 * time.Second
	// passingObstacleTimeout is how long a batch waits for one other replica, beyond that replica's own time limits.
	passingObstacleTimeout = 60 * time.Second
)

// LocalBatchWanted reports that the local node wants to replace or restart replicas that it holds. The answer appears
// in View.Batches under ID, which the caller chooses.
type LocalBatchWanted struct {
	ID       uint64
	Replicas []process.Namespec
	process.BatchTerms
}

// LocalBatchEnded reports that the replicas of a batch serve again, or that the node has given up.
type LocalBatchEnded struct{ ID uint64 }

func (LocalBatchWanted) event() {}
func (LocalBatchEnded) event()  {}

// BatchView is the answer to a LocalBatchWanted event. It is final once it has Granted or Refusal.
type BatchView struct {
	// Granted lists the replicas that may stop now.
	Granted []process.Namespec
	// Reason is a clause that says why the replica Next has to wait. It is empty until there is more to wait for than
	// the Master's answer.
	Next   process.Namespec
	Reason string
	// Refusal is a message that says why the wait has ended without a grant.
	Refusal string
}

// batch is the state of a LocalBatchWanted event.
type batch struct {
	BatchView
	claimant
	id uint64
	// isUnattended is as in process.BatchTerms.
	isUnattended bool
	// needs is the time that a replica may take to stop and start.
	needs time.Duration
	// checkTimeout is the time that the checks before the Master's answer may take.
	checkTimeout time.Duration
	// deadlines holds when the wait for each obstacle ends. An obstacle that comes back gets no new time, so that a
	// replica that keeps crashing cannot extend the wait.
	deadlines map[obstacle]time.Time
	// deadline belongs to the current obstacle. It is zero once the answer is final.
	deadline time.Time
}

// beginBatch claims the requested replicas whose stop affects clients least. It prefers replicas that are down, then
// unhealthy replicas. If there are neither, it claims all requested replicas. Unclaimed replicas wait for a later
// batch, because the replacements may fail.
func (s *replicaScheduler) beginBatch(ev LocalBatchWanted) {
	s.reviewPrograms()
	b := &batch{id: ev.ID, isUnattended: ev.IsUnattended, deadlines: map[obstacle]time.Time{}}
	s.batches = append(s.batches, b)
	least := worthMuch
	for _, name := range ev.Replicas {
		_, r := s.findHeld(name)
		least = min(least, r.worth())
	}
	for _, name := range ev.Replicas {
		switch l, r := s.findHeld(name); {
		case r == nil:
			b.Granted = append(b.Granted, name)
		case least == worthMuch && (ev.IsAfterFailure || l.hasFailedReturn()) && !l.isForced():
			b.Refusal = name.String() + " was not replaced, because another replacement has failed"
			return
		case r.worth() == least || l.isForced():
			claim := s.addClaim(&b.claimant, l, r)
			claim.IsForRollout = true
			if l.plan != nil && !l.isBehind(s.self) {
				claim.Version = l.plan.Version
			}
			info := r.holder().info
			b.needs = max(b.needs, startAttempts*info.startTime()+info.stopTime())
			b.checkTimeout = max(b.checkTimeout, info.Replica.CheckTimeout)
		}
	}
	b.deadline = s.core.currentTime().Add(lastingObstacleTimeout)
}

// findHeld returns the replica of a local process. It returns nil if the process is gone or is a surplus copy.
func (s *replicaScheduler) findHeld(name process.Namespec) (*layout, *replica) {
	info := s.core.reportedInfo(s.self, name)
	if info == nil || s.layoutOf(info.programName()) == nil {
		return nil, nil
	}
	l := s.layoutOf(info.programName())
	r := cmp.Or(l.byID[copyID{node: s.self, name: name.Process}], l.byID[copyID{name: name.Process}])
	if r == nil || r.holder() == nil || r.holder().node != s.self || r.holder().info == nil {
		return nil, nil
	}
	return l, r
}

func (s *replicaScheduler) endBatch(id uint64) {
	if i := slices.IndexFunc(s.batches, func(b *batch) bool { return b.id == id }); i >= 0 {
		s.releaseAll(&s.batches[i].claimant)
		s.batches = slices.Delete(s.batches, i, i+1)
	}
}

// advanceBatch answers a batch as soon as one of its claims is granted, or its time is up.
func (s *replicaScheduler) advanceBatch(b *batch) {
	if b.deadline.IsZero() {
		return
	}
	if refusal := s.checkUnattendedBatch(b); refusal != "" {
		s.refuseBatch(b, refusal)
		return
	}
	if len(b.Granted) > 0 || len(b.claims) == 0 || b.hasGrant() {
		s.releaseMatching(&b.claimant, func(claim *ownClaim) bool { return !claim.IsGranted })
		b.BatchView = BatchView{Granted: slices.Concat(b.Granted, mapSlice(b.claims, (*ownClaim).replicaName))}
		b.deadline = noDeadline
		return
	}
	now := s.core.currentTime()
	name, found := b.claims[0].replicaName(), b.claims[0].obstacle
	b.noteObstacle(found, now)
	if found != awaitsMaster {
		b.Next = name
		b.Reason = found.reason
	}
	if !b.deadline.After(now) {
		s.refuseBatch(b, fmt.Sprintf("%s was not replaced: %s. "+
			"Repair or stop the replicas that supervisorctl apps reports, and try again", name, found.reason))
	}
}

func (s *replicaScheduler) refuseBatch(b *batch, refusal string) {
	s.releaseAll(&b.claimant)
	b.BatchView = BatchView{Refusal: refusal}
	b.deadline = noDeadline
}

// checkUnattendedBatch returns a refusal if an unattended batch would stop a serving replica although the replicas that
// are down or unhealthy use up the budget. Otherwise it returns "".
func (s *replicaScheduler) checkUnattendedBatch(b *batch) string {
	if !b.isUnattended {
		return ""
	}
	for _, claim := range b.claims {
		l, r := s.findHeld(claim.replicaName())
		if r.worth() != worthMuch {
			continue
		}
		current := s.budgetFor(l, claim.purpose())
		down := current.broken
		if claim.IsGranted { // The Master may already count these replicas as broken.
			down = append(down, matching(current.returning, func(r *replica) bool { return !r.holder().isReady() })...)
		}
		if len(down) >= current.limit {
			return fmt.Sprintf("%s keeps running, because max_unavailable=%d is used up until %s serves again",
				claim.replicaName(), current.limit, down[0].describe())
		}
	}
	return ""
}

// noteObstacle sets the deadline of a batch. A new obstacle means that the other replicas make progress.
func (b *batch) noteObstacle(found obstacle, now time.Time) {
	if found != awaitsMaster {
		delete(b.deadlines, awaitsMaster) // It occurs briefly between any two other obstacles.
	}
	timeout := lastingObstacleTimeout
	if found == awaitsMaster {
		timeout += b.checkTimeout
	} else if !found.isLasting {
		timeout = passingObstacleTimeout + b.needs
	}
	b.deadline = earliest(b.deadlines[found], now.Add(timeout))
	b.deadlines[found] = b.deadline
}

func (c StopClaim) replicaName() process.Namespec {
	return process.Namespec{Group: c.Program.Group, Process: c.Replica}
}

func (s *replicaScheduler) batchViews() map[uint64]BatchView {
	if len(s.batches) == 0 {
		return nil
	}
	views := map[uint64]BatchView{}
	for _, b := range s.batches {
		views[b.id] = b.BatchView
	}
	return views
}
