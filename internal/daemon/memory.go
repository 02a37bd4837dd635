package daemon

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
)

// Startup is considered complete when no process has changed its state for quietTime, or at the latest after
// startLimit, because some programs restart all the time.
const (
	quietTime  = time.Second
	startLimit = time.Minute
)

// memoryTrimmer returns free memory to the operating system when startup is complete. Reading the configuration
// and starting programs take several times as much memory as supervising them.
type memoryTrimmer struct {
	timer    *time.Timer
	isDone   atomic.Bool
	deadline time.Time
}

func newMemoryTrimmer() *memoryTrimmer {
	s := &memoryTrimmer{deadline: time.Now().Add(startLimit)}
	s.timer = time.AfterFunc(quietTime, func() {
		s.isDone.Store(true)
		returnMemory()
	})
	return s
}

// returnMemory returns all free memory to the operating system. It runs the garbage collector twice, because a
// buffer in a sync.Pool survives one collection.
func returnMemory() {
	runtime.GC()
	debug.FreeOSMemory()
}

// postpone restarts the quiet period after a process has changed its state. It never blocks.
func (s *memoryTrimmer) postpone() {
	if left := time.Until(s.deadline); left > 0 && !s.isDone.Load() {
		s.timer.Reset(min(quietTime, left))
	}
}

// stop cancels the memory trim if it has not run yet.
func (s *memoryTrimmer) stop() {
	if s != nil {
		s.timer.Stop()
	}
}
