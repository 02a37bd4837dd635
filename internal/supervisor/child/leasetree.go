package child

import (
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// killsTree reports whether the descendants of the child are killed when it exits. A cluster lease implies
// kill_tree.
func (a *Actor) killsTree() bool {
	return a.machine.Spec().KillTree || a.grant != nil || a.ownership().Leased
}

// renewClaim renews the lease claim when a child has started or exited, so that the lease guards the right pid.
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
	h := a.hooks[process.PreStop]
	limit := a.machine.Spec().PreStopTimeWithin(g.StopTime)
	if h != nil && time.Until(h.deadline) > limit {
		h.deadline = time.Now().Add(limit)
		h.isShortened = true
		h.timer.Reset(limit)
	}
}

// wasFenced reports whether the end of the lease explains the exit of the child.
func (a *Actor) wasFenced(status syscall.WaitStatus) bool {
	// A shell may report the death of its command before it is killed itself.
	wasKilled := status.Signal() == syscall.SIGKILL || status.ExitStatus() == 128+int(syscall.SIGKILL)
	return wasKilled && a.lease != nil && a.lease.Folder.HasEnded(a.lease.Token)
}

// rememberLease retains the lease in g for the commands that run while that lease is expiring.
func (a *Actor) rememberLease(g *Grant) {
	switch {
	case g.Folder != "":
		isNew := g.Token != a.leaseToken()
		a.lease = g
		if isNew {
			a.guardHooks()
		}
	// A grant without a lease or an objection means that the process was seized, so it runs without a lease.
	case g.Missing == "" && g.Refusal == "" && a.machine.PID() == 0:
		a.lease = nil
	}
}

// leaseToken returns the token of the lease that commands run under, or 0.
func (a *Actor) leaseToken() int64 {
	if a.lease == nil {
		return 0
	}
	return a.lease.Token
}

// inheritLease loads the lease of a restored process, because its stop may begin before its first claim.
func (a *Actor) inheritLease() {
	if a.ownership().Leased && (a.machine.PID() != 0 || a.machine.Info().State == process.Starting) {
		a.lease = a.cfg.Leases.Inherited(a.machine.Spec().Namespec())
	}
}

// guardHooks puts hook commands that started before the process had a lease under that lease.
func (a *Actor) guardHooks() {
	guard, _ := a.leaseGuard()
	for _, h := range a.hooks {
		if guard != nil && h != nil && h.session != nil && h.kind != process.PostStop {
			pid := h.pid
			a.goAsync(func() { _ = guard.Adopt(pid) }) // An error means that the command or the lease has ended.
		}
	}
}
