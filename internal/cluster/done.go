package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Done records that a wait_exit program has exited as expected. The cluster remembers that even if the program's node
// has restarted and forgotten the exit.
type Done struct {
	Namespec process.Namespec `json:"namespec"`
	// Change is the value of ProcessInfo.Change when the program exited.
	Change uint64 `json:"change"`
}

// isDone reports whether a wait_exit program has finished for the cluster. A step that is tied to a host may still have
// to run again there; see hoststeps.go.
func (c *Core) isDone(p *proc) bool {
	if !p.rules.WaitExit {
		return false
	}
	// A process loses its Done record if an update removes it from all nodes at once, but keeps its desired state.
	wasReplaced := p.rules.StartSequence > 0 && c.records.byName[p.ns].Intent == IntentFinished && p.neverStarted()
	return wasReplaced || slices.ContainsFunc(c.self.modes.Done, func(d Done) bool { return d.Namespec == p.ns })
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

// processesToStart returns the processes that a start of the application must bring up. Completed wait_exit
// programs run again only for a client's request or for the strategy RESTART_APPLICATION. Processes that a user
// has stopped start only for a client's request. A restart of the application does not name its scheduled jobs, so
// those do not run.
func (c *Core) processesToStart(app *application, cause Cause) []*proc {
	isRestartByStrategy := cause.Kind == ByFailure && c.failures.restartsWhole(app)
	startsAll := cause.Kind == ByRequest || isRestartByStrategy
	return slices.DeleteFunc(app.sequencedProcs(), func(p *proc) bool {
		if startsAll && p.runsOnSchedule() {
			return true
		}
		if !startsAll && c.isDone(p) {
			return true
		}
		return cause.Kind != ByRequest && c.isStoppedByUser(p)
	})
}
