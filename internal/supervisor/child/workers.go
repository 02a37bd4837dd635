package child

import (
	"sync/atomic"
	"time"
)

// workers reuses goroutines: steps are short and frequent, and each new goroutine would have to grow its stack.
type workers struct {
	work    chan func() // to those that rest
	resting atomic.Int32
	quit    <-chan struct{} // ends those that rest
}

// Up to maxResting goroutines rest. All but minResting of them end after restTime, which frees their stacks. How many are at work is not bounded.
const (
	minResting, maxResting = 4, 64
	restTime               = 200 * time.Millisecond
)

// do has f run soon. It never waits.
func (w *workers) do(f func()) {
	select {
	case w.work <- f:
	default:
		go w.run(f)
	}
}

func (w *workers) run(f func()) {
	patience := time.NewTimer(restTime)
	for f != nil {
		patience.Stop()
		f()
		f = w.rest(patience)
	}
}

// rest returns the next work, nil when there are enough who wait for it, or none is to come.
func (w *workers) rest(patience *time.Timer) (f func()) {
	defer w.resting.Add(-1)
	if n := w.resting.Add(1); n > maxResting {
		return nil
	} else if n > minResting {
		patience.Reset(restTime)
	}
	select {
	case f = <-w.work:
	case <-patience.C:
	case <-w.quit:
	}
	return f
}
