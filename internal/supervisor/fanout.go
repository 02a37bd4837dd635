package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// actorTimeout is how long the Supervisor waits for an actor to respond before it treats the actor as
// unresponsive.
const actorTimeout = 5 * time.Second

// sequentialPhase is how long callAll calls the actors one after another, which is cheapest. After that, each
// remaining call gets its own goroutine, because one actor may be hanging.
const sequentialPhase = 20 * time.Millisecond

// unresponsiveError reports that the actor of a process did not respond in time.
type unresponsiveError struct {
	*proc
	err error // err is child.ErrUnresponsive, an error that wraps it, or nil.
}

func (e *unresponsiveError) Error() string {
	return fmt.Sprintf("%s does not respond: one of its files may be on an unresponsive disk", e.namespec())
}

func (e *unresponsiveError) Unwrap() error { return e.err }

// callAll calls do for every process in list and waits at most actorTimeout. It returns the non-nil errors,
// each of which names its process. A call that times out yields an *unresponsiveError. It ignores a process that has
// been removed meanwhile, as an obsolete one is when it stops.
func callAll(ctx context.Context, list []*proc, do func(*proc, context.Context) error) []error {
	return slices.DeleteFunc(callAllIndexed(ctx, list, do), func(err error) bool {
		return err == nil || errors.Is(err, child.ErrClosed)
	})
}

// callAllIndexed is like callAll, but returns one entry per process, which is nil on success.
func callAllIndexed(ctx context.Context, list []*proc, do func(*proc, context.Context) error) []error {
	ctx, cancel := context.WithTimeout(ctx, actorTimeout)
	defer cancel()
	replies := make([]chan error, len(list))
	for i := range list {
		replies[i] = make(chan error, 1)
	}
	var nextIndex atomic.Int64
	// A visit may keep running after the timeout. The channels are buffered, so its sends never block.
	visit := func() {
		for i := int(nextIndex.Add(1)) - 1; i < len(list); i = int(nextIndex.Add(1)) - 1 {
			replies[i] <- do(list[i], ctx)
		}
	}
	go visit()
	defer time.AfterFunc(sequentialPhase, func() {
		for range len(list) - int(nextIndex.Load()) {
			go visit()
		}
	}).Stop()
	all := make([]error, len(list))
	for i, m := range list {
		err := context.DeadlineExceeded
		select {
		case err = <-replies[i]:
		case <-ctx.Done():
			select {
			// This result arrived while the loop was waiting for another process.
			case err = <-replies[i]:
			default:
			}
		}
		if errors.Is(err, context.DeadlineExceeded) {
			all[i] = &unresponsiveError{proc: m, err: child.ErrUnresponsive}
		} else if err != nil {
			all[i] = fmt.Errorf("%s: %w", m.namespec(), err)
		}
	}
	return all
}

// UnresponsiveProcesses returns the processes whose actor or log writer does not respond within one second. The
// usual cause is a file on a hanging disk.
func (s *Supervisor) UnresponsiveProcesses(ctx context.Context) (names []process.Namespec) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, err := range callAll(ctx, s.current.Load().all(), (*proc).FlushLogs) {
		if silent, ok := errors.AsType[*unresponsiveError](err); ok {
			names = append(names, silent.namespec())
		}
	}
	return names
}

// AwaitAnnouncedChanges waits until queries show every change for which an event has been sent. An actor sends the
// event before it publishes its new state. The wait ends early if ctx is done or an actor does not respond.
func (s *Supervisor) AwaitAnnouncedChanges(ctx context.Context) { s.shared.AwaitAnnounced(ctx) }

// checkResponsive returns an error if the actor of any process in list does not respond. Callers use it before
// they lock mu, so that a hanging actor does not block other changes.
func checkResponsive(ctx context.Context, list []*proc) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if silent := callAll(ctx, list, (*proc).Ping); len(silent) > 0 {
		return cmp.Or(ctx.Err(), silent[0])
	}
	return nil
}
