package plan

import "slices"

// A host step runs on each of its hosts before a later program starts there, whatever has issued that program's ticket.
// It runs on one node at a time, like any managed process. If it is required, a host on which it fails is barred, but
// no sequence halts: the later programs try the other hosts.

// findHostStepRunner is findRunner for a host step. It returns a drained node if the host has no other node that may
// run the step, because the host still lacks the step.
func (s *appDecision) findHostStepRunner(step *Process, n *Node) (runner *Node) {
	for _, id := range step.Nodes {
		m := s.nodes[id]
		if !m.isUpOnHostOf(n) {
			continue
		}
		if hasSucceededOn(step, m) {
			return nil
		}
		// An available node is preferred to a drained one, and among the available nodes n itself is preferred.
		isBetter := m == n || !runner.isAvailable()
		if runner == nil || (m.IsAvailable && isBetter) {
			runner = m
		}
	}
	return runner
}

// judgeHostStep returns what an earlier host step means for a host on which it has not succeeded.
func (s *appDecision) judgeHostStep(e, step *entry, runner *Node) Reason {
	hasFailedAttempt := func(id string) bool {
		return slices.Contains(s.app.FailedAttempts, Attempt{Step: step.Name, Node: id})
	}
	isRunningThere := slices.Contains(step.UpOn, runner.ID) && step.isLive()
	formerFailureCounts := slices.Contains(step.FailedOn, runner.ID) && !e.ticket.retriesHostSteps()
	hasFailed := hasFailedAttempt(runner.ID) || formerFailureCounts
	// A run that has outlasted its deadline keeps the step from all other nodes too.
	isStuck := !step.isLive() && slices.ContainsFunc(step.UpOn, hasFailedAttempt)
	switch {
	case isRunningThere:
		return awaitOrPromote(step, false)
	case hasFailed, isStuck, !runner.IsAvailable: // The step cannot run on this host.
		if step.HoldsUp {
			return StepFailed
		}
		return None
	case step.isLive():
		return awaitOrPromote(step, false)
	case step.isUp():
		return AwaitsHost
	}
	return NeedsStep
}

// retriesHostSteps reports whether the ticket gives a host step another try on a host on which it had failed before.
// Only a request for a sequence does, so that a user who has removed the cause can start the application again.
func (t *Ticket) retriesHostSteps() bool { return t.Kind.IsRequest() && t.Kind != Single }
