// Package latch lets one goroutine wait for another for a limited time, without garbage. Each start and stop of a program does that several times, as
// no file may hold it up.
package latch

import (
	"sync"
	"time"
)

// Pool keeps latches for their next use. Its zero value is ready.
type Pool struct{ free sync.Pool }

// Latch is opened once and waited for once.
type Latch struct {
	pool  *Pool
	open  chan struct{} // has a token when it is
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

// Open ends the wait. It never blocks, and may come after the wait was given up.
func (l *Latch) Open() { l.open <- struct{}{} }

// Wait reports whether the latch was opened in time.
func (l *Latch) Wait(patience time.Duration) bool {
	l.timer.Reset(patience)
	select {
	case <-l.open:
		l.timer.Stop()
		l.pool.free.Put(l)
		return true
	case <-l.timer.C: // it is not used again, as it may still be opened
		return false
	}
}
