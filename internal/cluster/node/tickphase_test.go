package node

import (
	"testing"
	"time"
)

func TestLargeClusterTicksOnWholeSeconds(t *testing.T) {
	for _, c := range []struct {
		nodes     int
		now, next int64 // in milliseconds
	}{
		{nodes: 3, now: 300, next: 5300},
		{nodes: 100, now: 0, next: 5000},
		{nodes: 100, now: 300, next: 5000},
		{nodes: 100, now: 999, next: 6000},
	} {
		if got := c.now + untilNextTick(time.UnixMilli(c.now), c.nodes).Milliseconds(); got != c.next {
			t.Errorf("%d nodes: the tick after %d ms is at %d ms, want %d", c.nodes, c.now, got, c.next)
		}
	}
}
