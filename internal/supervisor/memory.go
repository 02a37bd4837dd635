package supervisor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// memoryPeriod is the default interval between memory_restart checks. The option stats_collecting_period
// overrides it.
const memoryPeriod = 5 * time.Second

// watchMemory starts the periodic memory check if m has memory_restart. All processes share one timer. The
// caller must hold mu.
func (s *Supervisor) watchMemory(m *proc) {
	if max(m.spec.MemoryRestart, m.startedSpec().MemoryRestart) > 0 && s.memoryTimer == nil {
		s.memoryTimer = time.AfterFunc(s.memoryInterval, s.checkMemory)
	}
}

// checkMemory restarts the processes that exceed their memory_restart limit. It rearms the timer unless no
// process has a limit.
func (s *Supervisor) checkMemory() {
	defer activitylog.RecoverPanic(s.deps.Log.Logger, "memory_restart")
	watched := s.procsWithMemoryLimit()
	if watched == nil {
		return
	}
	var pids []int
	for _, m := range watched {
		if pid := m.Info().PID; pid != 0 {
			pids = append(pids, pid)
		}
	}
	resident, err := stats.Resident(pids)
	if err != nil {
		s.deps.Log.Warn("memory_restart: memory cannot be measured", "error", err)
	}
	for _, m := range watched {
		info := m.Info()
		has := resident[info.PID]
		m.resident.Store(has)
		if limit := m.startedSpec().MemoryRestart; limit > 0 && has > limit && info.State != process.Stopping {
			m.memoryRestarts.Add(1)
			reason := fmt.Sprintf("memory_restart: it uses %s, and its limit is %s", megabytes(has), megabytes(limit))
			m.RestartSoon(caller.ReasonMemory, reason)
		}
	}
	// If closeAll has stopped the timer in the meantime, the next check sees that and does not rearm it.
	s.memoryTimer.Reset(s.memoryInterval)
}

func (s *Supervisor) procsWithMemoryLimit() []*proc {
	s.mu.Lock()
	defer s.mu.Unlock()
	watched := slices.DeleteFunc(s.current.Load().all(), func(m *proc) bool {
		return m.spec.MemoryRestart == 0 && m.startedSpec().MemoryRestart == 0
	})
	if s.ended || len(watched) == 0 {
		s.memoryTimer = nil
		return nil
	}
	return watched
}

func megabytes(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/(1<<20)) }
