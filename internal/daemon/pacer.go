package daemon

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	// The daemon is busy after busyRun collections in a row, each within busyGap of the last. For a shorter burst, new memory costs more than it saves.
	busyRun, busyGap = 10, 100 * time.Millisecond

	calmTime = 2 * time.Second // without a collection, after which it is not
	busyRoom = 16 << 20        // bytes of garbage between two collections of a busy daemon
	minHeap  = 4 << 20         // Go paces a smaller heap as if it had this size
	// usualPercent is the default of GOGC.
	usualPercent = 100
)

// pacer makes garbage collections rarer while the daemon is busy, and returns the memory afterwards. Go paces them by the size of the heap. With a small
// one, they would take a sixth of the time of each call.
type pacer struct {
	live       func() uint64 // bytes
	setPercent func(int) int
	free       func()

	mu      sync.Mutex
	last    time.Time
	run     int // quick collections in a row
	percent int
	calm    *time.Timer // nil unless the daemon is busy
}

// paceCollections begins the pacer of this process, unless the user has set GOGC.
var paceCollections = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		afterCollections((&pacer{live: liveHeap, setPercent: debug.SetGCPercent, free: returnMemory, percent: usualPercent}).collected)
	}
})

// delayFirstCollection gives the launch the room of a busy daemon once, unless the user has set GOGC. A hundred programs then start without a collection.
func delayFirstCollection() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(usualPercent * busyRoom / minHeap)
		runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, usualPercent)
	}
}

// afterCollections has f called after each garbage collection.
func afterCollections(f func()) {
	runtime.AddCleanup(new(*byte), func(f func()) { f(); afterCollections(f) }, f)
}

func liveHeap() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func (p *pacer) collected() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.run++; time.Since(p.last) > busyGap {
		p.run = 0
	}
	p.last = time.Now()
	switch {
	case p.calm != nil:
		p.calm.Reset(calmTime)
	case p.run >= busyRun:
		p.calm = time.AfterFunc(calmTime, p.rest)
	default:
		return
	}
	p.set(usualPercent * int(max(1, busyRoom/max(p.live(), minHeap))))
}

func (p *pacer) rest() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.percent != usualPercent {
		p.free() // first, or the usual pace would ask for a second collection
	}
	p.set(usualPercent)
	p.calm = nil
}

// set spares the pause of all goroutines if nothing changes.
func (p *pacer) set(percent int) {
	if percent != p.percent {
		p.percent = percent
		p.setPercent(percent)
	}
}
