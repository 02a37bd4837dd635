package cluster

import "github.com/supvisors/supvisors/internal/process"

// isStranded returns the value of [ProcessView.IsStranded].
func (c *Core) isStranded(p *proc) bool {
	if !p.isManaged() || len(p.running) > 0 || (p.forced == nil && p.neverStarted()) {
		return false
	}
	if p.forced != nil && p.forced.State == process.Fatal {
		return true
	}
	last := c.latestInfo(p)
	return last != nil && last.HasEndedWithNode()
}

// IsStranded reports whether a managed process is down because its last run has ended with its node, or because the
// cluster could not start it.
func (p *ProcessView) IsStranded() bool { return p.isStranded }

// HasOutdatedFailure reports whether a user has stopped a managed process that is still shown as failed. Supvisors' API
// keeps that state until the next start, but nothing is wrong with the process.
func (p *ProcessView) HasOutdatedFailure() bool {
	hasFailed := p.Shown == process.Fatal || p.Shown == process.Exited && !p.Expected
	return p.StoppedByUser && hasFailed && len(p.Running) == 0
}

// DiagnosedState is like Shown, but is STOPPED for a process with an outdated failure.
func (p *ProcessView) DiagnosedState() process.State {
	if p.HasOutdatedFailure() {
		return process.Stopped
	}
	return p.Shown
}
