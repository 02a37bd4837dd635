package child

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// StartAnew starts the process, and first stops its child if it has one. Both requests are made in one job, so
// the process shows as restarting throughout, and a later stop cancels the start. If hold is true, the child
// gets no signal until DependentsStopped is called.
//
// The actor first calls wanted, which must not block. If wanted returns false, nothing changes and the Watch is
// nil. Otherwise the Watch begins after both requests. A failed start shows in the state of the process.
func (a *Actor) StartAnew(ctx context.Context, hold bool, wanted func(process.Info) bool) (*Watch, error) {
	var steps *Watch
	err := a.call(ctx, func() error {
		info := a.info()
		if !wanted(info) {
			return nil
		}
		if info.Disabled {
			return process.ErrDisabled
		}
		err := a.stopAndStart(causeOf(ctx), hold)
		steps = a.Watch()
		return err
	})
	if err != nil {
		return nil, err
	}
	return steps, nil
}

func (a *Actor) stopAndStart(cause process.Cause, hold bool) error {
	if state := a.machine.State(); state.IsRunning() {
		if state == process.Backoff {
			a.killSurvivorsAndWait()
		}
		_ = a.step(process.ExpectStart{On: true}) // ExpectStart never fails.
		defer func() { _ = a.step(process.ExpectStart{}) }()
		if err := a.stepAndSignal(process.DoStop{Hold: hold, For: cause}); err != nil {
			return err
		}
	}
	return a.step(process.DoStart{For: cause})
}

// StartIf starts the process if wanted accepts its state. The actor calls wanted, which must not block. A failed
// attempt shows in the state of the process and is not returned as an error.
func (a *Actor) StartIf(ctx context.Context, wanted func(process.Info) bool) error {
	return a.sendEventIf(ctx, process.DoStart{For: causeOf(ctx), Moved: caller.IsFailover(ctx)}, wanted)
}

// ScheduleIf is like Schedule, with a condition as for StartIf.
func (a *Actor) ScheduleIf(ctx context.Context, due time.Time, wanted func(process.Info) bool) error {
	return a.sendEventIf(ctx, process.DoSchedule{Due: due}, wanted)
}

// sendEventIf is like sendEventReliably, but drops the event unless wanted returns true.
func (a *Actor) sendEventIf(ctx context.Context, ev process.Event, wanted func(process.Info) bool) error {
	job := func() error {
		if !wanted(a.info()) {
			return nil
		}
		return a.step(ev)
	}
	err := a.call(WithBusyTimeout(ctx, 5*time.Second), job)
	if errors.Is(err, ErrUnresponsive) {
		a.mailbox.post(job)
		return nil
	}
	return err
}

// ExpectStart sets whether the process shows as restarting while it is STOPPING or STOPPED. Its next start clears the
// setting. ExpectStart never waits.
func (a *Actor) ExpectStart(on bool) { a.postEvent(process.ExpectStart{On: on}) }

// AwaitAlive runs the health check of a RUNNING process at once, and repeats it until it passes. These tries do not
// count towards alive_failures. If ctx ends first, the error describes the last try.
func (a *Actor) AwaitAlive(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	passed := make(chan struct{})
	var failure atomic.Pointer[error]
	err := a.call(ctx, func() error {
		check, running := a.machine.CurrentCheck()
		if !running || a.machine.IsStopping() {
			return process.ErrNotRunning
		}
		if check.Kind == process.NoCheck {
			close(passed)
			return nil
		}
		task := a.cfg.Prober.Start(a.newProbeRequest(check, true), func(err error) {
			if err == nil {
				close(passed) // A probe without a period stops after its first success.
				return
			}
			failure.Store(new(fmt.Errorf("%s: %w", check, err)))
			a.postAwaitedFailure(ctx, err)
		})
		context.AfterFunc(ctx, func() {
			task.Stop()
			a.postAwaitedFailure(ctx, nil)
		})
		return nil
	})
	if err != nil {
		return err
	}
	select {
	case <-passed:
		return nil
	case <-ctx.Done():
	}
	if last := failure.Load(); last != nil {
		return *last
	}
	return ctx.Err()
}
