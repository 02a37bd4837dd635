package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Done is a wait_exit program that has ended as expected. No distribution and no repair of another process runs it again, also when its node
// has been restarted and knows nothing of it.
type Done struct {
	Namespec process.Namespec `json:"namespec"`
	Change   uint64           `json:"change"` // of the process when it ended
}

func (c *Core) isDone(p *proc) bool {
	return p.rules.WaitExit && slices.ContainsFunc(c.self.modes.Done, func(d Done) bool { return d.Namespec == p.ns })
}

// noteDone takes the latest word about a process into account, unless it is older than what is known.
func (c *Core) noteDone(p *proc, last *ProcessInfo) {
	if !p.rules.WaitExit || last == nil || neverStarted(last) {
		return
	}
	for _, d := range c.self.modes.Done {
		if d.Namespec == p.ns && d.Change >= last.Change {
			return
		}
	}
	c.notDone(p)
	if last.State == process.Exited && last.Expected {
		c.self.modes.Done = append(c.self.modes.Done, Done{Namespec: p.ns, Change: last.Change})
	}
}

// notDone forgets that a program has ended: it runs again, or does not exist any more. The list is shared, so it is replaced.
func (c *Core) notDone(p *proc) {
	c.touchProcess(p)
	c.self.modes.Done = slices.DeleteFunc(slices.Clone(c.self.modes.Done),
		func(d Done) bool { return d.Namespec == p.ns })
}

// learnDone believes what the others know to be done: this node may have been restarted.
func (c *Core) learnDone() {
	for _, n := range c.nodes {
		for _, d := range n.modes.Done {
			if p := c.find(d.Namespec); n.state.active() && p != nil && !c.isDone(p) && d.Change >= p.changes() {
				c.self.modes.Done = append(slices.Clone(c.self.modes.Done), d)
				c.touchProcess(p)
				c.refreshApplication(p.app)
			}
		}
	}
}

// toStart returns the processes that a start of the application is to bring up. Only who wants all of it to start anew has programs run again that
// are done: a client, or the strategy RESTART_APPLICATION. Neither of them names the jobs, so those do not run.
func (c *Core) toStart(app *application, cause Cause) []*proc {
	anew := cause.Why == ByRequest || cause.Why == ByFailure &&
		slices.ContainsFunc(c.failures.open, func(p *proc) bool {
			return p.app == app && p.rules.RunningFailure == rules.RunningFailureRestartApplication
		})
	return slices.DeleteFunc(app.sequenced(), func(p *proc) bool {
		return anew && p.runsOnSchedule() || !anew && c.isDone(p) || cause.Why != ByRequest && c.isStoppedByUser(p)
	})
}
