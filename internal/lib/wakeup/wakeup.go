package wakeup

import (
	"context"
	"time"
)

// Send wakes the receiver of c, which needs a capacity of one. It never blocks, and does nothing if a wake-up is
// already pending.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
