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
	m.run(t)
	wait.Until(t, time.Minute, "the driver ticks", func() bool { return !m.LastTick().IsZero() })
	if age := time.Since(m.LastTick()); age < 0 || age > 2*tickPeriod {
		t.Errorf("it has ticked %v ago", age)
	}
}
