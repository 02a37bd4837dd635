package heartbeat

import (
	"context"
	"errors"
	"log/slog"
	"sync"
)

// ErrShuttingDown is returned for operations that are requested after the daemon has begun to shut down.
var ErrShuttingDown = errors.New("the daemon is shutting down")

// Operations tracks running client operations. Each operation runs to completion, even if its client stops
// waiting.
type Operations struct {
	log      *slog.Logger
	ctx      context.Context
	stop     context.CancelFunc
	mu       sync.Mutex // mu guards isClosed.
	isClosed bool
	running  sync.WaitGroup
}

// NewOperations returns an empty set of operations.
func NewOperations(log *slog.Logger) *Operations {
	o := &Operations{log: log}
	o.ctx, o.stop = context.WithCancel(context.Background())
	return o
}

// Context returns a context that is canceled when the daemon shuts down.
func (o *Operations) Context() context.Context { return o.ctx }

// Go runs f in a goroutine that Close waits for. After Close, it returns false and does not run f.
func (o *Operations) Go(f func(context.Context)) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.isClosed {
		return false
	}
	o.running.Go(func() { f(o.ctx) })
	return true
}

// Close rejects new operations, cancels the context of running operations, and waits for them to return.
func (o *Operations) Close() {
	o.mu.Lock()
	o.isClosed = true
	o.mu.Unlock()
	o.stop()
	o.running.Wait()
}

// Do runs op and waits for its result. If ctx is canceled first, Do returns ctx.Err() while op keeps running,
// so the caller must not read any variables that op writes.
func (o *Operations) Do(ctx context.Context, op func(context.Context) error) error {
	done := make(chan error, 1)
	accepted := o.Go(func(work context.Context) {
		err := op(work)
		if err != nil && ctx.Err() != nil {
			o.log.Warn("an operation has failed after its caller had disconnected", "error", err)
		}
		done <- err
	})
	if !accepted {
		return ErrShuttingDown
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
