package child

import (
	"context"

	"github.com/supvisors/supvisors/internal/process"
)

// A PageGate decides whether a replica with a domain gets visitors. If current is zero, the replica is STARTING, and
// the function must call report within a limited time. It then reports each change until the replica is admitted or ctx
// ends. After an upgrade in place, current is the gate with which a RUNNING replica continues.
type PageGate func(ctx context.Context, spec *process.Spec, current process.Gate, report func(process.PageChecked))

// reportReady notifies the state machine that the ready_check has passed.
func (a *Actor) reportReady() {
	if a.cfg.PageGate != nil && a.machine.Spec().HasDomain() {
		_ = a.step(process.PageAwaited{})
		return
	}
	_ = a.step(process.ReadyChecked{})
}

func (a *Actor) isAtGate() bool { return a.machine.AwaitsPage() || a.machine.Gate() != process.Gate{} }

// updatePageWait runs Shared.PageGate until the replica is admitted, or its run ends.
func (a *Actor) updatePageWait() {
	switch {
	case !a.isAtGate():
		a.endPageWait()
	case a.cancelPageWait == nil:
		a.startPageWait()
	}
}

func (a *Actor) startPageWait() {
	ctx, cancel := context.WithCancel(context.Background())
	a.cancelPageWait = cancel
	spec, current := a.machine.Spec(), a.machine.Gate()
	report := func(result process.PageChecked) {
		a.mailbox.post(func() error {
			if ctx.Err() != nil {
				return nil
			}
			return a.step(result)
		})
	}
	a.goAsync(func() { a.cfg.PageGate(ctx, spec, current, report) })
}

func (a *Actor) endPageWait() {
	if a.cancelPageWait != nil {
		a.cancelPageWait()
		a.cancelPageWait = nil
	}
}
