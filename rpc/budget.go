package rpc

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"
)

// The limits of what the requests in progress hold, in bytes.
const (
	maxHeld    = 192 << 20 // all together
	largeHeld  = 144 << 20 // what all hold when one that is larger than smallSize gets its part: there is always room for the others
	smallSize  = 4 << 20
	maxResults = 96 << 20  // the results of one multicall, where they are not written one after the other
	uncounted  = 512 << 10 // less is not worth counting: the number of connections limits it
)

// patience is how long a request waits for others to give their part back.
const patience = 30 * time.Second

// Memory goes back to the system quietTime after the last of those requests that held together at least burst bytes.
const (
	burst     = 32 << 20
	quietTime = 2 * time.Second
)

// budget bounds the memory of the requests in progress. The zero value is ready for use.
type budget struct {
	mu       sync.Mutex
	held     int64
	freed    chan struct{} // closed when something is given back; nil when nobody waits
	returned int64         // since memory went back to the system last
	quiet    *time.Timer

	// prepaid has the bytes that methods have reserved for results which the table has not weighed yet. The Done
	// channel of its context identifies a request.
	prepaid map[<-chan struct{}]int64
}

// try takes n bytes if they are there. If not, it returns what is closed when it is worth another try.
func (b *budget) try(n int64) (ok bool, freed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	limit := int64(maxHeld)
	if n > smallSize {
		limit = largeHeld
	}
	if b.held+n <= limit {
		b.held += n
		return true, nil
	}
	if b.freed == nil {
		b.freed = make(chan struct{})
	}
	return false, b.freed
}

// take takes n bytes, and waits for them if need be.
func (b *budget) take(ctx context.Context, n int64) error {
	if n > largeHeld {
		return NewFault(Busy, fmt.Sprintf("this takes %s of memory, and one request may take %s: ask for less at once",
			inMiB(n), inMiB(largeHeld)))
	}
	ok, freed := b.try(n)
	if ok {
		return nil
	}
	late := time.NewTimer(patience)
	defer late.Stop()
	for !ok {
		select {
		case <-freed:
			ok, freed = b.try(n)
		case <-ctx.Done():
			return ctx.Err()
		case <-late.C:
			return NewFault(Busy,
				fmt.Sprintf("the requests in progress hold the %s of memory that they may: try again later",
					inMiB(maxHeld)))
		}
	}
	return nil
}

// give gives n bytes back.
func (b *budget) give(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held -= n
	if b.freed != nil {
		close(b.freed)
		b.freed = nil
	}
	b.returned += n
	if b.returned < burst {
		return
	}
	if b.quiet == nil {
		b.quiet = time.AfterFunc(quietTime, b.trim)
	} else {
		b.quiet.Reset(quietTime)
	}
}

// addPrepaid notes that the request of ctx has reserved n bytes for a result.
func (b *budget) addPrepaid(ctx context.Context, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.prepaid == nil {
		b.prepaid = map[<-chan struct{}]int64{}
	}
	b.prepaid[ctx.Done()] += n
	context.AfterFunc(ctx, func() { b.takePrepaid(ctx) })
}

// takePrepaid returns the bytes that addPrepaid has noted for the request of ctx, and forgets them.
func (b *budget) takePrepaid(ctx context.Context) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := b.prepaid[ctx.Done()]
	delete(b.prepaid, ctx.Done())
	return n
}

// trim gives memory back to the system: the garbage collector alone would keep it for minutes.
func (b *budget) trim() {
	b.mu.Lock()
	b.returned = 0
	b.mu.Unlock()
	debug.FreeOSMemory()
}

// inMiB writes a number of bytes for people.
func inMiB(n int64) string {
	if n < 1<<20 {
		return fmt.Sprintf("%d bytes", n)
	}
	return fmt.Sprintf("%d MiB", (n+1<<20-1)>>20)
}
