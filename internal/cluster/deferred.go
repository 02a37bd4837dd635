package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A required process may wait indefinitely for a lease, an address or a dependency. Its job cannot wait that
// long, because new nodes are admitted only between jobs. The job therefore ends and marks the rest of its
// start sequence with IntentDeferred. The Master resumes the sequence when the process is ready.

// holdsUpSequence reports whether the processes after p must not start without it.
func (p *proc) holdsUpSequence() bool {
	return p.rules.Required && p.rules.StartingFailure != rules.StartingFailureContinue
}

// deferRest removes the planned starts from a job and marks them as deferred, so that resumeDeferred runs them
// later.
func (c *Core) deferRest(j *job) {
	for cmd := range inOrder(nil, j.planned) {
		if cmd.isPreparation {
			continue // The start that needs the step plans it again.
		}
		if p := cmd.proc; p.state.IsStopped() && p.app.rules.Managed && !p.isJob() && !c.isStoppedByUser(p) {
			c.amendRecord(p, IntentDeferred)
		}
	}
	j.planned = map[int][]*command{}
}

// blockerOf returns a required process that comes before p in the start sequence and is not ready, or nil.
func (c *Core) blockerOf(p *proc) *proc {
	for _, q := range p.app.procs {
		if q.rules.StartSequence < p.rules.StartSequence && c.blocksSequence(q) {
			return q
		}
	}
	return nil
}

// blocksSequence reports whether the later processes of the start sequence still have to wait for p.
func (c *Core) blocksSequence(p *proc) bool {
	switch {
	case p.rules.StartSequence <= 0 || !p.holdsUpSequence():
		return false
	case p.state == process.Running:
		return p.rules.WaitExit
	}
	return !p.state.IsStopped() || !c.isDone(p) && c.intentOf(p) != IntentFinished
}

// resumeDeferred starts the deferred processes that need not wait any longer. Only the Master calls it.
func (c *Core) resumeDeferred() {
	for _, name := range slices.Clone(c.records.deferred) {
		app := c.byApp[name]
		if app == nil || !c.canPlan(app) {
			continue
		}
		deferred := matching(app.procs, func(p *proc) bool { return c.intentOf(p) == IntentDeferred })
		if len(deferred) == 0 {
			c.records.deferred = without(c.records.deferred, name)
		}
		isFree := func(p *proc) bool { return c.blockerOf(p) == nil }
		if !slices.ContainsFunc(deferred, isFree) {
			continue
		}
		// Include the processes that wait for another deferred process. The new job defers them again if
		// necessary.
		resumed := matching(deferred, func(p *proc) bool {
			return isFree(p) || slices.Contains(deferred, c.blockerOf(p))
		})
		c.log(Info, "application %s: its start sequence continues", name)
		for _, p := range resumed {
			c.amendRecord(p, IntentRun)
		}
		c.planMissing(app, matching(resumed, (*proc).isDown), Cause{Kind: BySequence}, "")
		c.runJobs()
	}
}
