package child

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
)

const (
	// addressGrace is how long an IP address may be faulty before a process that holds a cluster lease gives it
	// up.
	addressGrace = 3 * time.Second
	// recheckPause is the time between two checks while a fault lasts. No event reports that another host has
	// dropped an address.
	recheckPause = time.Second
)

// addressWatch checks the addresses of a process after each change of the host's network. It belongs to the actor.
type addressWatch struct {
	actor      *Actor
	ctx        context.Context // ctx is cancelled when the watch ends.
	isChecking bool
	isStale    bool      // isStale is set if the network changed during the check.
	faultSince time.Time // faultSince is zero while the addresses work.
	recheck    *time.Timer
}

// SetHasMoved sets the function that reports whether the cluster has started the process elsewhere since it failed
// here. The function must not wait. Call SetHasMoved directly after New.
func (a *Actor) SetHasMoved(hasMoved func() bool) { a.hasMoved = hasMoved }

// watchAddresses starts a watch if the process has IP addresses or waits for a network link. The next call of
// cancelAddressWork ends the watch.
func (a *Actor) watchAddresses() {
	if a.cancelAddresses != nil || a.machine.Addresses() == nil && !a.machine.AwaitsLink() {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	w := &addressWatch{actor: a, ctx: ctx}
	stop := a.cfg.Addresses.Watch(w.trigger)
	a.cancelAddresses = func() {
		cancel()
		stop()
	}
	w.trigger()
}

// trigger schedules a check. It may be called from any goroutine.
func (w *addressWatch) trigger() {
	w.actor.mailbox.post(func() error {
		switch {
		case w.ctx.Err() != nil:
		case w.isChecking:
			w.isStale = true
		case w.actor.machine.Addresses() != nil:
			w.repair()
		case w.actor.machine.AwaitsLink():
			w.awaitLink()
		default:
			w.actor.cancelAddressWork()
		}
		return nil
	})
}

func (w *addressWatch) repair() {
	a := w.actor
	isLeased := a.grant != nil || a.ownership().Leased && a.machine.PID() != 0
	if isLeased && a.machine.PID() != 0 {
		// The watchdog may have removed the addresses because the lease has ended. The process then stops here.
		_ = a.step(a.claimLease())
	}
	if a.machine.State() == process.Starting && a.machine.PID() == 0 {
		w.scheduleRecheck() // The child is about to start.
	}
	if a.machine.PID() == 0 || a.machine.IsStopping() {
		return
	}
	claimed := a.machine.Addresses()
	hasLease := a.grant != nil && a.grant.Folder != ""
	w.check(func() error { return a.cfg.Addresses.Repair(w.ctx, claimed, hasLease) }, func(err error) error {
		if err == nil {
			w.faultSince = time.Time{}
			return a.step(process.AddressesChecked{})
		}
		if w.faultSince.IsZero() {
			w.faultSince = time.Now()
		}
		w.scheduleRecheck()
		return a.step(process.AddressesChecked{Fault: err.Error(), IsLasting: time.Since(w.faultSince) >= addressGrace})
	})
}

func (w *addressWatch) awaitLink() {
	a := w.actor
	wanted := w.actor.machine.Spec().Addresses
	w.check(func() error { return address.CheckLinks(wanted) }, func(err error) error {
		if err != nil {
			return nil
		}
		a.cancelAddressWork()
		if a.hasMoved != nil && a.hasMoved() {
			return nil
		}
		return a.step(process.LinkReturned{})
	})
}

// check runs inspect in the background, because a probe takes time, and passes the result to done in a mailbox
// job.
func (w *addressWatch) check(inspect func() error, done func(error) error) {
	w.isChecking = true
	w.isStale = false
	w.actor.goAsync(func() {
		err := errPanicked
		defer w.actor.mailbox.post(func() error {
			if w.ctx.Err() != nil {
				return nil
			}
			w.isChecking = false
			if w.isStale {
				w.trigger()
			}
			return done(err)
		})
		defer w.actor.recoverPanic(w, func() {})
		err = inspect()
	})
}

func (w *addressWatch) scheduleRecheck() {
	if w.recheck != nil {
		w.recheck.Stop()
	}
	w.recheck = time.AfterFunc(recheckPause, w.trigger)
}
