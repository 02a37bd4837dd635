package child

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
)

// claimAddresses claims addresses beside the actor, because the probes take time.
func (a *Actor) claimAddresses(wanted []process.Address) {
	a.cancelClaim()
	ctx, cancel := context.WithCancel(context.Background())
	a.claiming = cancel
	claim := a.cfg.Addresses.Claim
	if a.grant != nil && a.grant.Takeover {
		claim = a.cfg.Addresses.Take
	}
	a.employ(func() {
		var answer process.Event = process.AddressesClaimed{Err: errFault.Error()}
		defer a.mailbox.post(func() error {
			if ctx.Err() != nil {
				return nil
			}
			a.cancelClaim()
			defer a.watchAddresses()
			return a.step(answer)
		})
		defer a.recovered(wanted, func() {})
		answer = answerOf(claim(ctx, a, wanted))
	})
}

func answerOf(err error) process.Event {
	if _, ok := errors.AsType[*address.LinkError](err); ok {
		return process.LinkMissing{Err: err.Error()}
	}
	var answer process.AddressesClaimed
	if err != nil {
		answer.Err = err.Error()
	}
	if used, ok := errors.AsType[*address.InUseError](err); ok {
		answer.InUse = used.IP + ", in use by " + used.By.String()
	}
	return answer
}

// cancelClaim ends the claim that is under way, or the watch that has followed it.
func (a *Actor) cancelClaim() {
	if a.claiming != nil {
		a.claiming()
		a.claiming = nil
	}
}

func (a *Actor) releaseAddresses() {
	a.cancelClaim()
	a.cfg.Addresses.Release(a)
}

// closeAddresses releases the addresses of a process that is removed while it waits for a start. A living child and the next image keep them.
func (a *Actor) closeAddresses() {
	a.cancelClaim()
	if a.machine.Addresses() != nil && a.machine.PID() == 0 && !a.frozen {
		a.releaseAddresses()
	}
}
