package rpc

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"
)

// These constants limit the memory that requests in progress may use. All values are in bytes.
const (
	// maxReserved limits the sum of all reservations.
	maxReserved = 192 << 20
	// maxReservedForLarge replaces maxReserved when a reservation is larger than maxSmallReservation. Large
	// requests therefore always leave room for small ones.
	maxReservedForLarge = 144 << 20
	maxSmallReservation = 4 << 20
	// maxResults limits the results of one multicall if they are collected in memory instead of streamed.
	maxResults = 96 << 20
	// Allocations of up to maxUncounted bytes are not counted, because the limit on connections bounds their
	// sum.
	maxUncounted = 512 << 10
)

// reserveTimeout is how long a request waits for other requests to release memory.
const reserveTimeout = 30 * time.Second

// Once requests have released trimThreshold bytes in total, free memory is returned to the operating system.
// This happens when no request has released memory for trimDelay.
const (
	trimThreshold = 32 << 20
	trimDelay     = 2 * time.Second
)

// A budget limits the memory of the requests in progress. It is safe for concurrent use: mu guards all other
// fields. The zero value is ready to use.
type budget struct {
	mu       sync.Mutex
	reserved int64
	// freed is closed when memory is released. It is nil while no request is waiting.
	freed chan struct{}
	// releasedSinceTrim counts the bytes that were released since memory was last returned to the operating
	// system.
	releasedSinceTrim int64
	trimTimer         *time.Timer

	// prepaid holds the bytes that ReserveResult has reserved for each request, so that Table.Call does not
	// reserve them again. The key is the Done channel of the request's context.
	prepaid map[<-chan struct{}]int64
}

// tryReserve reserves n bytes if they are available. Otherwise it returns a channel that is closed the next
// time memory is released.
func (b *budget) tryReserve(n int64) (ok bool, freed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	limit := int64(maxReserved)
	if n > maxSmallReservation {
		limit = maxReservedForLarge
	}
	if b.reserved+n <= limit {
		b.reserved += n
		return true, nil
	}
	if b.freed == nil {
		b.freed = make(chan struct{})
	}
	return false, b.freed
}

// reserve reserves n bytes, waiting up to reserveTimeout for them. It returns a BUSY fault if they are not
// available.
func (b *budget) reserve(ctx context.Context, n int64) error {
	if n > maxReservedForLarge {
		return NewFault(Busy, fmt.Sprintf("the request needs %s of memory, but the limit for one request is %s: "+
			"request less data at once",
			formatSize(n), formatSize(maxReservedForLarge)))
	}
	ok, freed := b.tryReserve(n)
	if ok {
		return nil
	}
	timeout := time.NewTimer(reserveTimeout)
	defer timeout.Stop()
	for !ok {
		select {
		case <-freed:
			ok, freed = b.tryReserve(n)
		case <-ctx.Done():
			return ctx.Err()
		case <-timeout.C:
			return NewFault(Busy,
				fmt.Sprintf("the requests in progress have reached the memory limit of %s: try again later",
					formatSize(maxReserved)))
		}
	}
	return nil
}

// release returns n bytes to the budget and wakes the waiting requests.
func (b *budget) release(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reserved -= n
	if b.freed != nil {
		close(b.freed)
		b.freed = nil
	}
	b.releasedSinceTrim += n
	if b.releasedSinceTrim < trimThreshold {
		return
	}
	if b.trimTimer == nil {
		b.trimTimer = time.AfterFunc(trimDelay, b.trim)
	} else {
		b.trimTimer.Reset(trimDelay)
	}
}

// addPrepaid records that the request of ctx has reserved n bytes for a result.
func (b *budget) addPrepaid(ctx context.Context, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.prepaid == nil {
		b.prepaid = map[<-chan struct{}]int64{}
	}
	b.prepaid[ctx.Done()] += n
	context.AfterFunc(ctx, func() { b.takePrepaid(ctx) })
}

// takePrepaid returns the bytes that addPrepaid has recorded for the request of ctx, and deletes the record.
func (b *budget) takePrepaid(ctx context.Context) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := b.prepaid[ctx.Done()]
	delete(b.prepaid, ctx.Done())
	return n
}

// trim returns free memory to the operating system. The Go runtime alone would keep it for minutes.
func (b *budget) trim() {
	b.mu.Lock()
	b.releasedSinceTrim = 0
	b.mu.Unlock()
	debug.FreeOSMemory()
}

// formatSize formats a size for a message: in bytes below 1 MiB, and otherwise in MiB, rounded up.
func formatSize(n int64) string {
	if n < 1<<20 {
		return fmt.Sprintf("%d bytes", n)
	}
	return fmt.Sprintf("%d MiB", (n+1<<20-1)>>20)
}
