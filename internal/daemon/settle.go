package daemon

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
)

// A start counts as over when no process has changed for quietTime, or after startLimit: some programs never come to rest.
const (
	quietTime  = time.Second
	startLimit = time.Minute
)

// settler gives memory back when the start of a session is over: reading the configuration and starting programs need several times of
// what watching them takes.
type settler struct {
	timer *time.Timer
	over  atomic.Bool
	limit time.Time
}

func newSettler() *settler {
	s := &settler{limit: time.Now().Add(startLimit)}
	s.timer = time.AfterFunc(quietTime, func() {
		s.over.Store(true)
		returnMemory()
	})
	return s
}

// returnMemory gives all free memory to the system. It collects twice, because a buffer in a sync.Pool survives one collection.
func returnMemory() {
	runtime.GC()
	debug.FreeOSMemory()
}

// heard says that the start goes on. It never waits.
func (s *settler) heard() {
	if left := time.Until(s.limit); left > 0 && !s.over.Load() {
		s.timer.Reset(min(quietTime, left))
	}
}

// stop ends it, whether the start is over or not.
func (s *settler) stop() {
	if s != nil {
		s.timer.Stop()
	}
}
