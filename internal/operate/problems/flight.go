package problems

import (
	"context"
	"sync"
	"time"
)

// A flight runs a function for many callers, and caches its result. At most one call runs at a time, so a function
// that hangs holds only one goroutine.
type flight[T any] struct {
	run func() T

	mu sync.Mutex
	// epoch increases when a caller needs a new result. A run serves the callers of its own epoch and of earlier ones.
	epoch         int
	running, last *flightRun[T]
}

// A flightRun is one call of the function of a flight. Its value is set before done is closed.
type flightRun[T any] struct {
	epoch int
	began time.Time
	done  chan struct{}
	value T
}

// get returns a result that is younger than maxAge; with 0, it always waits for a new run. If ctx ends, or a run has
// lasted for timeout, get returns the last result and false.
func (f *flight[T]) get(ctx context.Context, maxAge, timeout time.Duration) (value T, isCurrent bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if maxAge == 0 || f.running == nil && f.last != nil && time.Since(f.last.began) >= maxAge {
		f.epoch++
	}
	for epoch := f.epoch; f.last == nil || f.last.epoch < epoch; {
		if f.running == nil {
			f.start()
		}
		run := f.running
		f.mu.Unlock()
		select {
		case <-run.done:
		case <-ctx.Done():
		case <-time.After(timeout - time.Since(run.began)):
		}
		f.mu.Lock()
		if f.running == run {
			if f.last != nil {
				value = f.last.value
			}
			return value, false
		}
	}
	return f.last.value, true
}

// start begins a run. The caller must hold f.mu.
func (f *flight[T]) start() {
	run := &flightRun[T]{epoch: f.epoch, began: time.Now(), done: make(chan struct{})}
	f.running = run
	go func() {
		run.value = f.run()
		f.mu.Lock()
		defer f.mu.Unlock()
		f.running, f.last = nil, run
		close(run.done)
	}()
}
