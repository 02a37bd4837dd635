package child

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
)

// claimAddresses claims IP addresses in the background, because probing the network for conflicts takes time.
func (a *Actor) claimAddresses(wanted []process.Address) {
	a.cancelAddressWork()
	ctx, cancel := context.WithCancel(context.Background())
	a.cancelAddresses = cancel
	claim := a.cfg.Addresses.Claim
	if a.grant != nil && a.grant.Takeover {
		claim = a.cfg.Addresses.ClaimWithoutProbe
	}
	a.goAsync(func() {
		var result process.Event = process.AddressesClaimed{Err: errPanicked.Error()}
		defer a.mailbox.post(func() error {
			if ctx.Err() != nil {
				return nil
			}
			a.cancelAddressWork()
			defer a.watchAddresses()
			return a.step(result)
		})
		defer a.recoverPanic(wanted, func() {})
		result = claimResultEvent(claim(ctx, a, wanted))
	})
}

func claimResultEvent(err error) process.Event {
	if _, ok := errors.AsType[*address.LinkError](err); ok {
		return process.LinkMissing{Err: err.Error()}
	}
	var result process.AddressesClaimed
	if err != nil {
		result.Err = err.Error()
	}
	if used, ok := errors.AsType[*address.InUseError](err); ok {
		result.InUse = used.IP + ", in use by " + used.By.String()
	}
	return result
}

// cancelAddressWork cancels the running claim or watch of the process's IP addresses.
func (a *Actor) cancelAddressWork() {
	if a.cancelAddresses != nil {
		a.cancelAddresses()
		a.cancelAddresses = nil
	}
}

func (a *Actor) releaseAddresses() {
	a.cancelAddressWork()
	a.cfg.Addresses.Release(a)
}

// closeAddresses releases the IP addresses of a process that is removed while it waits to start. The addresses
// stay if a child is alive or the daemon is being upgraded.
func (a *Actor) closeAddresses() {
	a.cancelAddressWork()
	if a.machine.Addresses() != nil && a.machine.PID() == 0 && !a.frozen {
		a.releaseAddresses()
	}
}
