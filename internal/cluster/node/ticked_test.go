package node

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

func TestTicked(t *testing.T) {
	m := newCluster(t, 1, func(int) string { return "s" })[0]
	if at := m.LastTick(); !at.IsZero() {
		t.Errorf("before the first tick: %v", at)
	}
	began := time.Now()
	m.run(t)
	wait.Until(t, time.Minute, "the driver ticks", func() bool { return !m.LastTick().IsZero() })
	if at := m.LastTick(); at.Before(began) || at.After(time.Now()) {
		t.Errorf("it has ticked at %v, want a time between %v and now", at, began)
	}
}
