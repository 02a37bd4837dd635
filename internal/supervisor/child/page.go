package child

import (
	"context"

	"github.com/supvisors/supvisors/internal/process"
)

// reportReady notifies the state machine that the ready_check has passed.
func (a *Actor) reportReady() {
	if a.cfg.AwaitPage != nil && a.machine.Spec().NeedsPage() {
		_ = a.step(process.PageAwaited{})
		return
	}
	_ = a.step(process.ReadyChecked{})
}

// updatePageWait runs Shared.AwaitPage for as long as the start waits for the replica's page.
func (a *Actor) updatePageWait() {
	switch {
	case !a.machine.AwaitsPage():
		a.endPageWait()
	case a.cancelPageWait == nil:
		a.startPageWait()
	}
}

func (a *Actor) startPageWait() {
	ctx, cancel := context.WithCancel(context.Background())
	a.cancelPageWait = cancel
	spec := a.machine.Spec()
	a.goAsync(func() {
		var result process.PageChecked
		if err := a.cfg.AwaitPage(ctx, spec); err != nil {
			result.Err = err.Error()
		}
		a.mailbox.post(func() error {
			if ctx.Err() != nil {
				return nil
			}
			return a.step(result)
		})
	})
}

func (a *Actor) endPageWait() {
	if a.cancelPageWait != nil {
		a.cancelPageWait()
		a.cancelPageWait = nil
	}
}
