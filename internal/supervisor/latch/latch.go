package latch

import (
	"sync"
	"time"
)

// Pool recycles latches. The zero value is ready to use.
type Pool struct{ free sync.Pool }

// Latch is a one-shot signal. Open and Wait may each be called once.
type Latch struct {
	pool  *Pool
	open  chan struct{} // open receives a token when the latch is opened.
	timer *time.Timer
}

// Get returns a closed latch.
func (p *Pool) Get() *Latch {
	if l, ok := p.free.Get().(*Latch); ok {
		return l
	}
	l := &Latch{pool: p, open: make(chan struct{}, 1), timer: time.NewTimer(time.Hour)}
	l.timer.Stop()
	return l
}

// Open releases the waiter. It never blocks, and may be called after Wait has timed out.
func (l *Latch) Open() { l.open <- struct{}{} }

// Wait reports whether the latch was opened within the timeout. The latch must not be used after Wait.
func (l *Latch) Wait(timeout time.Duration) bool {
	l.timer.Reset(timeout)
	select {
	case <-l.open:
		l.timer.Stop()
		l.pool.free.Put(l)
		return true
	// The latch is not returned to the pool, because Open may still be called.
	case <-l.timer.C:
		return false
	}
}
