package child

import (
	"context"

	"github.com/supvisors/supvisors/internal/process"
)

// requestDrain is the call of Shared.DrainRequests for the child that is being stopped.
type requestDrain struct {
	pid    int
	cancel context.CancelFunc
}

// updateDrain drains a STOPPING replica that has a domain. If the stop does not wait for requests, the drain is
// cancelled at once, which still closes the replica's streams.
func (a *Actor) updateDrain() {
	if a.drain != nil && a.drain.pid != a.machine.PID() {
		a.drain.cancel()
		a.drain = nil
	}
	if a.drain == nil && a.machine.State() == process.Stopping && a.machine.Spec().HasDomain() {
		a.startDrain()
	}
	if a.drain != nil && !a.machine.AwaitsRequests() {
		a.drain.cancel()
	}
}

func (a *Actor) startDrain() {
	ctx, cancel := context.WithCancel(context.Background())
	drain := &requestDrain{pid: a.machine.PID(), cancel: cancel}
	a.drain = drain
	name := a.machine.Spec().Namespec()
	a.goAsync(func() {
		if a.cfg.DrainRequests != nil {
			a.cfg.DrainRequests(ctx, name, drain.pid)
		}
		a.mailbox.post(func() error {
			if a.drain != drain {
				return nil
			}
			return a.step(process.RequestsEnded{})
		})
	})
}
