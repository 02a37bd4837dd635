package child

import (
	"sync/atomic"
	"time"
)

// workers is a goroutine pool. Jobs are short and frequent, and each new goroutine would have to grow its
// stack.
type workers struct {
	work chan func() // work hands a function to an idle goroutine.
	idle atomic.Int32
	quit <-chan struct{} // Closing quit ends the idle goroutines.
}

// The pool keeps up to maxIdleWorkers idle goroutines. All but minIdleWorkers exit after workerIdleTimeout,
// which frees their stacks. The number of busy goroutines is unlimited.
const (
	minIdleWorkers, maxIdleWorkers = 4, 64
	workerIdleTimeout              = 200 * time.Millisecond
)

// do runs f on an idle goroutine, or on a new one. It does not block.
func (w *workers) do(f func()) {
	select {
	case w.work <- f:
	default:
		go w.run(f)
	}
}

func (w *workers) run(f func()) {
	idleTimer := time.NewTimer(workerIdleTimeout)
	for f != nil {
		idleTimer.Stop()
		f()
		f = w.awaitWork(idleTimer)
	}
}

// awaitWork returns the next function to run, or nil if the goroutine should exit.
func (w *workers) awaitWork(idleTimer *time.Timer) (f func()) {
	defer w.idle.Add(-1)
	if n := w.idle.Add(1); n > maxIdleWorkers {
		return nil
	} else if n > minIdleWorkers {
		idleTimer.Reset(workerIdleTimeout)
	}
	select {
	case f = <-w.work:
	case <-idleTimer.C:
	case <-w.quit:
	}
	return f
}
