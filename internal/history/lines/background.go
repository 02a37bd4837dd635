package lines

import (
	"context"
	"sync"
	"time"
)

// Background calls a function that may have to wait for the disk, one call at a time and one for all that have asked until it begins.
type Background struct {
	do      func() error
	running chan struct{} // has a token while do runs

	mu   sync.Mutex
	next *call // nil if nobody has asked
}

type call struct {
	timer *time.Timer
	done  chan struct{} // closed at its end, with
	err   error
}

// NewBackground returns a Background that calls do.
func NewBackground(do func() error) *Background {
	return &Background{do: do, running: make(chan struct{}, 1)}
}

// Soon has the function called within some time.
func (b *Background) Soon(delay time.Duration) { b.ask(delay) }

func (b *Background) ask(delay time.Duration) *call {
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

// Now triggers a call of the function, and returns its error, or the error of ctx if ctx ends first.
func (b *Background) Now(ctx context.Context) error {
	c := b.ask(0)
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// patience is how long a reader waits for a disk that stands. It gets what can be read then.
const patience = 5 * time.Second

// Try is Now for a reader.
func (b *Background) Try() {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_ = b.Now(ctx) // an error was logged
}
