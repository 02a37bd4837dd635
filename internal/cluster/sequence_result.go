package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// SequenceResult is the reply to RunSequence.
type SequenceResult struct {
	Stops  []SequenceOutcome // Stops has the targets that had to stop, in the order of their stop_sequence.
	Starts []SequenceOutcome // Starts has the targets of a start, in the order of their start_sequence.
}

// SequenceOutcome says how the stop or the start of one process has ended.
type SequenceOutcome struct {
	Process process.Namespec
	Status  SequenceStatus
	// Node is the identifier of the node on which the start has succeeded or failed, or "".
	Node string
	// Reason explains a failure or a halt, and is empty otherwise.
	Reason string
}

// SequenceStatus classifies a SequenceOutcome.
type SequenceStatus string

// The values of SequenceStatus.
const (
	SequenceSucceeded SequenceStatus = "succeeded"
	SequenceUnneeded  SequenceStatus = "unneeded" // The process was running, or is a step that still counts.
	SequenceFailed    SequenceStatus = "failed"
	SequenceHalted    SequenceStatus = "halted" // The process is down because of another one, which Reason names.
)

// SequenceError returns all failures in the reply to a RunSequence request as one error, or nil.
func SequenceError(reply any, err error) error {
	result, _ := reply.(SequenceResult)
	failures := []error{err}
	for _, outcome := range slices.Concat(result.Stops, result.Starts) {
		if outcome.Reason != "" {
			failures = append(failures, fmt.Errorf("%s: %s", outcome.Process, outcome.Reason))
		}
	}
	return errors.Join(failures...)
}

func (c *Core) sequenceResult(run *sequenceRun) (result SequenceResult) {
	if run.stops() {
		result.Stops = run.stopOutcomes()
	}
	if run.starts() {
		result.Starts = c.startOutcomes(run)
	}
	return result
}

func (r *sequenceRun) stopOutcomes() []SequenceOutcome {
	members := matching(r.members, func(m *sequenceMember) bool { return m.wasUp })
	slices.SortStableFunc(members, func(a, b *sequenceMember) int {
		return cmp.Compare(b.proc.rules.StopSequence, a.proc.rules.StopSequence)
	})
	return mapSlice(members, func(m *sequenceMember) SequenceOutcome {
		if r.isSameRun(m.proc) {
			return SequenceOutcome{Process: m.proc.ns, Status: SequenceFailed, Reason: "it has not stopped"}
		}
		if r.isUnconfirmed(m.proc) {
			const reason = "it may still run, because its node does not respond"
			return SequenceOutcome{Process: m.proc.ns, Status: SequenceFailed, Reason: reason}
		}
		return SequenceOutcome{Process: m.proc.ns, Status: SequenceSucceeded}
	})
}

func (c *Core) startOutcomes(run *sequenceRun) []SequenceOutcome {
	members := slices.SortedStableFunc(slices.Values(run.members), func(a, b *sequenceMember) int {
		return cmp.Compare(a.proc.rules.StartSequence, b.proc.rules.StartSequence)
	})
	outcomes := mapSlice(members, func(m *sequenceMember) SequenceOutcome { return c.startOutcome(run, m) })
	var failed *proc
	for i, m := range members {
		if outcomes[i].Status == SequenceFailed && m.proc.holdsUpSequence() {
			failed = m.proc
			break
		}
	}
	for i, m := range members {
		if outcomes[i].Status == SequenceHalted {
			outcomes[i].Reason = explainHalt(m.ticket.verdict, failed)
		}
	}
	return outcomes
}

// startOutcome returns the outcome of one start, without the reason for a halt.
func (c *Core) startOutcome(run *sequenceRun, m *sequenceMember) SequenceOutcome {
	p, n := m.proc, m.lastAttempt(c.nodes)
	mustExit := p.rules.WaitExit && p.rules.StartSequence > 0 && run.mode != SequenceSingle
	isReady := p.state == process.Running && !mustExit
	outcome := SequenceOutcome{Process: p.ns, Status: SequenceFailed}
	switch info := p.infos[n]; {
	case n == nil && m.ticket.verdict.Reason == plan.Finished, isReady && run.isSameRun(p):
		outcome.Status = SequenceUnneeded
	case isReady:
		outcome.Status = SequenceSucceeded
	case p.state == process.Running:
		outcome.Reason = "it has not exited in time"
	case m.isGivenUp():
		outcome.Node = identifierOf(cmp.Or(n, c.nodeByNick(m.target.Node)))
		outcome.Reason = joinExplanation(p.forced.Reason, p.forced.Detail)
	case info == nil, info.State == process.Stopped, info.State == process.Stopping:
		outcome.Status = SequenceHalted
	case info.State == process.Exited && (info.Expected || !mustExit):
		outcome.Status = SequenceSucceeded
	case info.State == process.Exited:
		outcome.Reason = "it has ended with " + cmp.Or(info.How, "an unexpected status")
	case info.WaitsForOthers:
		outcome.Reason = "it waits for " + info.Waiting
	default:
		outcome.Node = n.id.Identifier
		outcome.Reason = info.failureReason()
	}
	if outcome.Status == SequenceSucceeded {
		outcome.Node = identifierOf(n)
	}
	return outcome
}

// explainHalt says why a process is down although its own start has not failed. v is the last verdict for its ticket.
// failed is the first required target that has failed, or nil; its strategy may have stopped the process again.
func explainHalt(v plan.Verdict, failed *proc) string {
	const halted = "the start sequence has halted at the required program "
	switch {
	case v.Reason == plan.Halted:
		return halted + v.Blocker.Name.String()
	case v.Remedy() != "":
		return v.String() + "; " + v.Remedy()
	case v.Act == plan.Withdraw:
		return v.String()
	case failed != nil:
		return halted + failed.ns.String()
	}
	return "the start sequence was interrupted"
}
