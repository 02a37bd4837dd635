package stats

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Usage is the current resource usage of a program and all its descendants.
type Usage struct {
	CPU    float64 // percent of one processor
	Memory float64 // resident memory in bytes
}

// The CPU load covers the time since the previous measurement if that is between minInterval and maxInterval.
// Otherwise it is the average since the program started.
const (
	minInterval = 500 * time.Millisecond
	maxInterval = 2 * time.Minute
)

// A Meter measures programs on demand. The zero value is ready to use.
type Meter struct {
	mu     sync.Mutex
	at     time.Time
	before map[int]process
}

// Measure returns the usage of each target by namespec, omitting programs that have exited. It does not read
// /proc if there are no targets.
func (m *Meter) Measure(targets []Target) (map[string]Usage, error) {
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
	uses := make(map[string]Usage, len(targets))
	for _, t := range targets {
		use, found := all.totalUsage(t.PID)
		if !found {
			continue
		}
		work := use.cpuSeconds + use.childCPUSeconds
		span := up - float64(use.start)/userHZ
		if b, known := m.before[t.PID]; known && b.start == use.start && since >= minInterval && since <= maxInterval {
			work, span = work-b.cpuSeconds-b.childCPUSeconds, since.Seconds()
		}
		uses[t.Namespec] = Usage{CPU: max(0, 100*work/max(span, 1.0/userHZ)), Memory: use.resident}
		measured[t.PID] = use
	}
	if since >= minInterval {
		m.before = measured
		m.at = now
	}
	return uses, nil
}
