package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// Rebalance moves replicas, one at a time, until the nodes' counts of each program differ by at most one. It leaves
// exclusive replicas alone, and ends if its client disconnects. The result is a []ReplicaMove, also beside an error.
type Rebalance struct {
	// Applications is empty for all applications.
	Applications []string
}

func (Rebalance) request() {}

// ReplicaMove describes a replica that a Rebalance has moved. From and To are nicks.
type ReplicaMove struct {
	Name     process.Namespec
	From, To string
}

// rebalance is a Rebalance request in progress. It only removes a replica from the fullest node. The Master then
// places that replica like any other, so the replica runs again even if the requesting node is lost.
type rebalance struct {
	by       caller.Caller
	claimant *claimant
	spares   requestedSpares
	// programs lists the programs that are not finished, starting with the current one.
	programs []process.Namespec
	// moving is the replica that is on its way, as it was before the move. It is nil between two moves.
	moving *ReplicaView
	moves  []ReplicaMove
	// moveFailure is a clause that says why the moving replica returns to its node, or "".
	moveFailure string
	// err is the failure that has halted the rebalance, which then only waits for the removal of its spare.
	err error
}

func (s *replicaScheduler) requestRebalance(r Rebalance, by caller.Caller) (*replicaRequest, error) {
	for _, name := range r.Applications {
		if len(s.ofApplication(name)) == 0 {
			return nil, fault(BadName, "%s is not an application with replicas", name)
		}
	}
	request := &replicaRequest{}
	b := &rebalance{by: by, claimant: &request.claimant, moves: []ReplicaMove{}}
	b.spares = newRequestedSpares(s, b.claimant, false)
	for _, p := range s.programs {
		if len(r.Applications) == 0 || slices.Contains(r.Applications, p.name.Group) {
			b.programs = append(b.programs, p.name)
		}
	}
	request.advance = func() requestState { return s.advanceRebalance(b) }
	return request, nil
}

func (s *replicaScheduler) advanceRebalance(b *rebalance) requestState {
	state := requestState{err: b.err}
	for len(b.programs) > 0 && b.err == nil {
		if l := s.layoutOf(b.programs[0]); l != nil {
			state = s.rebalanceProgram(b, l)
		}
		if state.err != nil {
			break
		}
		b.release()
		b.programs = b.programs[1:]
		b.moving = nil
	}
	if !state.isWaiting {
		b.err = state.err
		b.release()
	}
	b.spares.awaitRemoval(&state)
	state.steps += len(b.moves) * len(s.nodes)
	state.result = slices.Clip(b.moves)
	return state
}

// release withdraws the claim and the request for a spare.
func (b *rebalance) release() {
	b.spares.set(nil)
	b.spares.scheduler.releaseAll(b.claimant)
}

// rebalanceProgram does the next step for one program. The state has no error once the program is balanced.
func (s *replicaScheduler) rebalanceProgram(b *rebalance, l *layout) requestState {
	if b.moving != nil {
		if state := s.followMove(b, l); state.err != nil {
			return state
		}
		b.release()
	}
	next := s.findUnbalanced(l)
	switch {
	case next == nil:
		return requestState{}
	case l.plan != nil:
		return requestState{err: fault(NotApplicable, "a roll-out is changing %s: rebalance it afterwards", l.name)}
	case s.master == nil:
		return requestState{isWaiting: true, err: fault(BadState, "the cluster has no Master")}
	}
	for _, r := range l.view.RegularReplicas() {
		if r.Progress == ReplicaChanging {
			b.release()
			return waitForReplica(r)
		}
	}
	s.releaseMatching(b.claimant, func(claim *ownClaim) bool { return claim.Replica != next.name })
	view := s.buildReplicaView(l, next)
	from, to := next.holder().node, s.chooseReplicaNode(l, next, nil)
	delay, failure := b.spares.require(l, next, to)
	if failure != "" {
		return requestState{err: fault(AbnormalTermination, "%s stays on %s, because %s", view.Name, view.Nick, failure)}
	}
	view.Reason = delay
	if view.Reason == "" {
		view.Reason = s.claimStop(b.claimant, l, next)
	}
	if view.Reason == "" {
		view.Reason = cmp.Or(s.confirmOrders(from, nil), s.confirmOrders(to, nil))
	}
	if view.Reason != "" {
		return waitForReplica(view)
	}
	b.moving = &view
	return s.followMove(b, l)
}

// followMove advances the move of one replica. The state has no error once the replica is RUNNING on its new node.
func (s *replicaScheduler) followMove(b *rebalance, l *layout) requestState {
	before := *b.moving
	r := l.byIndex[before.Index]
	if r == nil || r.isStopped {
		b.moving = nil
		return requestState{}
	}
	now := s.buildReplicaView(l, r)
	if origin, failure := s.findFailedMove(l, r); origin != nil {
		b.moveFailure = failure
	} else if now.Gate().HasFailed && !isSameRun(before, now) { // The Master may have ordered the return already.
		b.moveFailure = fmt.Sprintf("%s has failed on %s: %s", now.Name, now.Nick, now.Gate().Reason)
	}
	switch {
	case isSameRun(before, now):
		s.moveCopy(l, r.holder(), Cause{Kind: ByRequest, By: b.by}, l.successionOf(r.holder(), false))
		now.Reason = cmp.Or(l.refusals[r.holder().node].reason, "it has not left "+now.Nick)
		return waitForReplica(now)
	case s.mayStillChange(now):
		return waitForReplica(now)
	case now.Progress != ReplicaReady:
		return requestState{err: fault(AbnormalTermination, "%s does not run after its move: %s", now.Name, now.Reason)}
	case now.Gate().HasFailed:
		return requestState{err: fault(AbnormalTermination, "%s has failed on %s: %s", now.Name, now.Nick, now.Gate().Reason)}
	case now.Identifier == before.Identifier && b.moveFailure != "":
		return requestState{err: fault(AbnormalTermination, "%s has returned to %s, because %s", now.Name, now.Nick,
			b.moveFailure)}
	case now.Identifier == before.Identifier && l.plan != nil:
		return requestState{err: fault(AbnormalTermination,
			"a roll-out has begun, and keeps %s on %s: rebalance again when it has ended", now.Name, now.Nick)}
	case now.Identifier == before.Identifier || now.Info.Replica.FailedOn != "":
		return requestState{err: fault(AbnormalTermination,
			"%s did not start on the node with the fewest replicas, and now runs on %s", now.Name, now.Nick)}
	}
	b.moves = append(b.moves, ReplicaMove{Name: now.Name, From: before.Nick, To: now.Nick})
	b.moving = nil
	return requestState{}
}

// waitForReplica returns the state of a request that waits for one replica, with the error for a timeout.
func waitForReplica(r ReplicaView) requestState {
	state := requestState{err: fault(AbnormalTermination, "timeout while waiting for %s: %s", r.Name, r.Reason)}
	state.await(r)
	return state
}
