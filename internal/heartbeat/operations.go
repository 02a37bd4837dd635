package heartbeat

import (
	"context"
	"errors"
	"log/slog"
	"sync"
)

// ErrEnding answers operations when the daemon ends.
var ErrEnding = errors.New("the daemon is ending")

// Operations are what clients have asked for. Each is done to its end, also when its client waits no longer.
type Operations struct {
	log   *slog.Logger
	work  context.Context
	stop  context.CancelFunc
	mu    sync.Mutex // of:
	ended bool
	all   sync.WaitGroup
}

// NewOperations returns an empty set.
func NewOperations(log *slog.Logger) *Operations {
	o := &Operations{log: log}
	o.work, o.stop = context.WithCancel(context.Background())
	return o
}

// Context ends with the daemon.
func (o *Operations) Context() context.Context { return o.work }

// Go does something that Close waits for; false when the daemon ends.
func (o *Operations) Go(f func(context.Context)) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ended {
		return false
	}
	o.all.Go(func() { f(o.work) })
	return true
}

// Close ends the waiting of all operations and returns when they are over. No other begins.
func (o *Operations) Close() {
	o.mu.Lock()
	o.ended = true
	o.mu.Unlock()
	o.stop()
	o.all.Wait()
}

// Do does an operation and waits for it. When its client leaves before, Do returns the error of ctx, and what the operation has found must not be looked
// at.
func (o *Operations) Do(ctx context.Context, op func(context.Context) error) error {
	done := make(chan error, 1)
	if !o.Go(func(work context.Context) {
		err := op(work)
		if err != nil && ctx.Err() != nil {
			o.log.Warn("an operation has failed after its caller had left", "error", err)
		}
		done <- err
	}) {
		return ErrEnding
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
