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

// visitTime is how long processes may take for what all of them are asked to do.
const visitTime = 5 * time.Second

// inTurn is how long they are asked one after the other, which is cheapest. Then each of the rest gets a goroutine, as one may hang.
const inTurn = 20 * time.Millisecond

// silentError tells that a process does not answer.
type silentError struct {
	*managed
	err error // child.ErrSilent, or what wraps it
}

func (e *silentError) Error() string {
	return fmt.Sprintf("%s does not answer: one of its files may be on a disk that stands still", e.namespec())
}

func (e *silentError) Unwrap() error { return e.err }

// each has all processes of a list do something at once, and waits no longer than visitTime. It returns what went wrong, with the names of those that have not
// answered.
func each(ctx context.Context, list []*managed, do func(*managed, context.Context) error) []error {
	return slices.DeleteFunc(answers(ctx, list, do), func(err error) bool { return err == nil })
}

// answers is each with an answer for every process.
func answers(ctx context.Context, list []*managed, do func(*managed, context.Context) error) []error {
	ctx, cancel := context.WithTimeout(ctx, visitTime)
	defer cancel()
	coming := make([]chan error, len(list))
	for i := range list {
		coming[i] = make(chan error, 1)
	}
	var taken atomic.Int64
	visit := func() { // it may run on when nobody waits any more
		for i := int(taken.Add(1)) - 1; i < len(list); i = int(taken.Add(1)) - 1 {
			coming[i] <- do(list[i], ctx)
		}
	}
	go visit()
	defer time.AfterFunc(inTurn, func() {
		for range len(list) - int(taken.Load()) {
			go visit()
		}
	}).Stop()
	all := make([]error, len(list))
	for i, m := range list {
		err := context.DeadlineExceeded
		select {
		case err = <-coming[i]:
		case <-ctx.Done():
			select {
			case err = <-coming[i]: // while another one was waited for
			default:
			}
		}
		if errors.Is(err, context.DeadlineExceeded) {
			all[i] = &silentError{managed: m, err: child.ErrSilent}
		} else if err != nil {
			all[i] = fmt.Errorf("%s: %w", m.namespec(), err)
		}
	}
	return all
}

// Silent returns the processes whose actor or logs do not answer for a second: one of their files is on a disk that stands still.
func (s *Supervisor) Silent(ctx context.Context) (names []process.Namespec) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, err := range each(ctx, s.current.Load().all(), (*managed).FlushLogs) {
		if silent, ok := errors.AsType[*silentError](err); ok {
			names = append(names, silent.namespec())
		}
	}
	return names
}

// answering finds out, before mu is taken, whether all processes of a list answer.
func answering(ctx context.Context, list []*managed) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if silent := each(ctx, list, (*managed).Answers); len(silent) > 0 {
		return cmp.Or(ctx.Err(), silent[0])
	}
	return nil
}
