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

// memoryLimit is the memory use at which the daemon restarts a process.
type memoryLimit struct {
	// bytes is 0 if there is no limit.
	bytes int64
	// origin names the option in the reason for the restart.
	origin string
}

// memoryLimit returns the lower of memory_restart and of a memory_max that no cgroup enforces.
func (m *proc) memoryLimit() memoryLimit {
	spec := m.startedSpec()
	most := spec.Cgroup.MemoryMax
	if most > 0 && m.Info().WatchesMemoryMax && (spec.MemoryRestart == 0 || most < spec.MemoryRestart) {
		return memoryLimit{bytes: most, origin: "memory_max acts as memory_restart"}
	}
	return memoryLimit{bytes: spec.MemoryRestart, origin: "memory_restart"}
}

// mayHaveMemoryLimit reports whether the present or the next run of the process may need the memory check.
func (m *proc) mayHaveMemoryLimit() bool {
	started := m.startedSpec()
	return max(m.spec.MemoryRestart, m.spec.Cgroup.MemoryMax, started.MemoryRestart, started.Cgroup.MemoryMax) > 0
}

// watchMemory starts the periodic memory check if m may need it. All processes share one timer. The
// caller must hold mu.
func (s *Supervisor) watchMemory(m *proc) {
	if m.mayHaveMemoryLimit() && s.memoryTimer == nil {
		s.memoryTimer = time.AfterFunc(s.memoryInterval, s.checkMemory)
	}
}

// checkMemory restarts the processes that exceed their memoryLimit. It rearms the timer unless no
// process has a limit.
func (s *Supervisor) checkMemory() {
	defer activitylog.RecoverPanic(s.deps.Log.Logger, "memory_restart")
	watched := s.procsWithMemoryLimit()
	if watched == nil {
		return
	}
	limits := map[int]int64{}
	for _, m := range watched {
		if pid, limit := m.Info().PID, m.memoryLimit(); pid != 0 && limit.bytes > 0 {
			limits[pid] = limit.bytes
		}
	}
	used, err := stats.MeasureMemory(limits)
	if err != nil {
		s.deps.Log.Warn("memory_restart: memory cannot be measured", "error", err)
	}
	for _, m := range watched {
		info, limit := m.Info(), m.memoryLimit()
		has := used[info.PID]
		m.resident.Store(has)
		if limit.bytes > 0 && has > limit.bytes && info.State != process.Stopping {
			m.memoryRestarts.Add(1)
			reason := fmt.Sprintf("%s: it uses %s, and its limit is %s",
				limit.origin, megabytes(has), megabytes(limit.bytes))
			m.RestartSoon(caller.ReasonMemory, reason)
		}
	}
	// If closeAll has stopped the timer in the meantime, the next check sees that and does not rearm it.
	s.memoryTimer.Reset(s.memoryInterval)
}

func (s *Supervisor) procsWithMemoryLimit() []*proc {
	s.mu.Lock()
	defer s.mu.Unlock()
	watched := slices.DeleteFunc(s.current.Load().all(), func(m *proc) bool { return !m.mayHaveMemoryLimit() })
	if s.ended || len(watched) == 0 {
		s.memoryTimer = nil
		return nil
	}
	return watched
}

func megabytes(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/(1<<20)) }
