package lines

import (
	"context"
	"sync"
	"time"
)

// Background runs a function that may block on disk I/O in another goroutine. Calls never overlap, and all
// requests that arrive before a call starts share that call.
type Background struct {
	do func() error
	// running holds a token while do is running.
	running chan struct{}

	mu sync.Mutex
	// next is the call that is scheduled but has not started, or nil.
	next *call
}

type call struct {
	timer *time.Timer
	// done is closed when the call has returned and err is set.
	done chan struct{}
	err  error
}

// NewBackground returns a Background that calls do.
func NewBackground(do func() error) *Background {
	return &Background{do: do, running: make(chan struct{}, 1)}
}

// Schedule arranges for the function to be called after delay, unless a call is already scheduled.
func (b *Background) Schedule(delay time.Duration) { b.request(delay) }

func (b *Background) request(delay time.Duration) *call {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = &call{done: make(chan struct{})}
		b.next.timer = time.AfterFunc(delay, b.run)
	} else if delay == 0 && b.next.timer.Stop() {
		b.next.timer.Reset(0)
	}
	return b.next
}

func (b *Background) run() {
	b.running <- struct{}{}
	defer func() { <-b.running }()
	b.mu.Lock()
	c := b.next
	b.next = nil
	b.mu.Unlock()
	c.err = b.do()
	close(c.done)
}

// RunNow triggers a call of the function and returns its error. If ctx is done first, RunNow returns ctx.Err().
func (b *Background) RunNow(ctx context.Context) error {
	c := b.request(0)
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// runTimeout is how long RunWithTimeout waits for a hung disk.
const runTimeout = 5 * time.Second

// RunWithTimeout is like RunNow but gives up after runTimeout and ignores errors. Readers use it to flush
// pending writes, and then read whatever is available.
func (b *Background) RunWithTimeout() {
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	// The background function logs its own errors.
	_ = b.RunNow(ctx)
}
