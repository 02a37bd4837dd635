package leftover

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

func TestSharedReadingIsNeverOlderThanItsCall(t *testing.T) {
	var shared sharedReading[int64]
	var clock atomic.Int64
	read := func() int64 {
		defer runtime.Gosched() // Other callers arrive during the reading.
		return clock.Add(1)
	}
	var callers sync.WaitGroup
	for range 100 {
		callers.Go(func() {
			calledAt := clock.Add(1)
			if readAt := shared.get(read); readAt < calledAt {
				t.Errorf("the call at %d got the reading from %d", calledAt, readAt)
			}
		})
	}
	callers.Wait()
}
