package stats

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Use is what a program with all its descendants takes at the moment.
type Use struct {
	CPU    float64 // percent of one processor
	Memory float64 // resident, in bytes
}

// leastApart and mostApart bound how far two measures may lie apart for the processor load to be that of the time between; else it is the mean since the program began.
const (
	leastApart = 500 * time.Millisecond
	mostApart  = 2 * time.Minute
)

// Meter measures programs on demand. The zero value is ready.
type Meter struct {
	mu     sync.Mutex
	at     time.Time
	before map[int]process
}

// Measure returns what programs take, by their names; those that have ended are left out. Without programs it does not look at the host.
func (m *Meter) Measure(targets []Target) (map[string]Use, error) {
	if len(targets) == 0 {
		return nil, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	pids := make([]int, len(targets))
	for i, t := range targets {
		pids[i] = t.PID
	}
	all, err := readFamilies("/proc", pids, nil)
	if err != nil {
		return nil, err
	}
	var boot unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &boot); err != nil {
		return nil, err
	}
	up := float64(boot.Sec) + float64(boot.Nsec)/1e9
	now := time.Now()
	since := now.Sub(m.at)
	measured := make(map[int]process, len(targets))
	uses := make(map[string]Use, len(targets))
	for _, t := range targets {
		use, found := all.family(t.PID)
		if !found {
			continue
		}
		work := use.own + use.waited
		span := up - float64(use.start)/userHZ
		if b, known := m.before[t.PID]; known && b.start == use.start && since >= leastApart && since <= mostApart {
			work, span = work-b.own-b.waited, since.Seconds()
		}
		uses[t.Namespec] = Use{CPU: max(0, 100*work/max(span, 1.0/userHZ)), Memory: use.resident}
		measured[t.PID] = use
	}
	if since >= leastApart {
		m.before = measured
		m.at = now
	}
	return uses, nil
}
