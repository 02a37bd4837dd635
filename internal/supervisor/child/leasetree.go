package child

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// killsTree reports whether the descendants of the child end with it. QUORUM implies kill_tree.
func (a *Actor) killsTree() bool {
	return a.machine.Spec().KillTree || a.grant != nil || a.ownership().Leased
}

// renewClaim tells the lease driver when a child has started or ended, so that it guards the right process.
func (a *Actor) renewClaim() {
	pid := a.machine.PID()
	if pid == a.claimedPID {
		return
	}
	a.claimedPID = pid
	if a.grant != nil {
		a.CheckLease()
	}
}

// fitStopIntoLease shortens what precedes the stop signal of a child whose lease is ending. The stop does not wait for
// dependents, and pre_stop gets only its share of the time that is left.
func (a *Actor) fitStopIntoLease() {
	g := a.grant
	if g == nil || g.StopTime == 0 || a.machine.PID() == 0 || g.Missing == "" && g.Refusal == "" {
		return
	}
	_ = a.step(process.UsersStopped{}) // This event is never refused.
	h, limit := a.hooks[process.PreStop], a.machine.Spec().PreStopTimeWithin(g.StopTime)
	if h != nil && time.Until(h.end) > limit {
		h.end, h.cutShort = time.Now().Add(limit), true
		h.timer.Reset(limit)
	}
}
