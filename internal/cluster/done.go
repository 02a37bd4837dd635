package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Done records that a wait_exit program has exited as expected. The cluster remembers that even if the program's node
// has restarted and forgotten the exit.
type Done struct {
	Namespec process.Namespec `json:"namespec"`
	// Change is the value of ProcessInfo.Change when the program exited.
	Change uint64 `json:"change"`
}

// isDone reports whether a wait_exit program has finished for the cluster. A step that is tied to a host may still have
// to run again there; see package plan.
func (c *Core) isDone(p *proc) bool {
	if !p.rules.WaitExit {
		return false
	}
	// A process loses its Done record if an update removes it from all nodes at once, or if all nodes restart. Its
	// desired state may outlast both.
	own := c.records.byName[p.ns]
	wasForgotten := p.rules.StartSequence > 0 && (own.Intent == IntentFinished || own.WasDone) && p.neverStarted()
	return wasForgotten || c.hasDoneRecord(p)
}

// owesRun reports whether a user's restart has asked for a step with the step_scope CLUSTER, and no run has begun since.
// No failover repeats such a step, so a restart that has found no node must leave it due.
func (c *Core) owesRun(p *proc) bool {
	isLastCommandRestart := c.intentOf(p) != IntentStop && c.lastStop(p) == c.latestClock(p)
	return p.isStep() && p.rules.Scope == rules.ClusterScope && isLastCommandRestart
}

// isFinishedState reports whether a process in the displayed state is down because it has succeeded. A STOPPED process
// has finished only if the cluster remembers its success. This is the only definition of "has finished" for status
// output; code outside the Core calls [ProcessView.HasFinished].
func isFinishedState(shown process.State, isExpected, hasSucceeded bool) bool {
	return (shown == process.Exited && isExpected) || (shown == process.Stopped && hasSucceeded)
}

// hasSucceeded reports whether the last run of the process has ended with an expected exit. For a wait_exit program,
// that also holds after its node has forgotten the run.
func (p *ProcessView) hasSucceeded() bool {
	return p.isDone || (p.State == process.Exited && p.Expected)
}

// HasFinished reports whether the process is down because it has succeeded. It returns false after a later start, after
// a stop by a user, and after a start that the cluster has given up.
func (p *ProcessView) HasFinished() bool {
	return isFinishedState(p.Shown, p.Expected, p.hasSucceeded()) && !p.StoppedByUser
}

func (c *Core) hasDoneRecord(p *proc) bool {
	return slices.ContainsFunc(c.self.modes.Done, func(d Done) bool { return d.Namespec == p.ns })
}

// updateDone updates the Done record of a process from its latest status, unless the record is at least as
// recent.
func (c *Core) updateDone(p *proc, last *ProcessInfo) {
	if !p.rules.WaitExit || last == nil || neverStarted(last) {
		return
	}
	for _, d := range c.self.modes.Done {
		if d.Namespec == p.ns && d.Change >= last.Change {
			return
		}
	}
	c.clearDone(p)
	if last.State == process.Exited && last.Expected {
		c.self.modes.Done = append(c.self.modes.Done, Done{Namespec: p.ns, Change: last.Change})
	}
}

// clearDone removes the Done record of a process that runs again or was removed. Views and Reports share the
// list, so the function modifies a copy.
func (c *Core) clearDone(p *proc) {
	c.touchProcess(p)
	c.self.modes.Done = slices.DeleteFunc(slices.Clone(c.self.modes.Done),
		func(d Done) bool { return d.Namespec == p.ns })
}

// mergeDone copies the Done records of the peers, which the local node lacks after a restart.
func (c *Core) mergeDone() {
	for _, n := range c.nodes {
		for _, d := range n.modes.Done {
			if p := c.find(d.Namespec); n.state.isActive() && p != nil && !c.isDone(p) && d.Change >= p.changeCount() {
				c.self.modes.Done = append(slices.Clone(c.self.modes.Done), d)
				c.touchProcess(p)
				c.refreshApplication(p.app)
			}
		}
	}
}

// isStep reports whether the process is a wait_exit program in a start sequence.
func (p *proc) isStep() bool {
	return p.rules.WaitExit && p.rules.StartSequence > 0 && p.isManaged() && !p.isJob()
}

// IsStep reports whether the process is a wait_exit program in a start sequence.
func (p *ProcessView) IsStep() bool { return p.description != nil && p.description.IsStep }

// hasSucceeded reports whether the process has exited as expected. The receiver may be nil.
func (p *ProcessInfo) hasSucceeded() bool { return p != nil && p.State == process.Exited && p.Expected }

// trackLocalStep maintains Modes.ReplacedSteps. Otherwise a node's own report shows whether a step has succeeded there:
// the node keeps that report through a network partition and an upgrade in place, and loses it in a restart.
//
// The function must be called before a new status of a local process is stored. A nil info means that the process is
// being removed.
func (c *Core) trackLocalStep(ns process.Namespec, info *ProcessInfo) {
	p, replaced := c.find(ns), c.self.modes.ReplacedSteps
	hasRun := info != nil && !neverStarted(info)
	switch {
	case hasRun && slices.Contains(replaced, ns):
		c.self.modes.ReplacedSteps = without(slices.Clone(replaced), ns)
	case !hasRun && p != nil && p.isStep() && p.infos[c.self].hasSucceeded():
		c.self.modes.ReplacedSteps = appendNew(slices.Clip(replaced), ns)
	}
}
