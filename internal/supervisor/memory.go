package supervisor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// memoryPeriod is how often the memory of programs with memory_restart is looked at, unless stats_collecting_period says otherwise.
const memoryPeriod = 5 * time.Second

// watchMemory has the memory of a process looked at, if it has memory_restart. One timer is for all of them. The caller holds mu.
func (s *Supervisor) watchMemory(m *managed) {
	if m.spec.MemoryRestart > 0 && s.memory == nil {
		s.memory = time.AfterFunc(s.looking, s.lookAtMemory)
	}
}

// lookAtMemory restarts the processes that have more memory than they may. It ends the timer when there is nobody to look at any more.
func (s *Supervisor) lookAtMemory() {
	defer recovered(s.deps.Log.Logger, "memory_restart")
	watched := s.watchedMemory()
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
		if has > m.spec.MemoryRestart && info.State != process.Stopping {
			m.tooLarge.Add(1)
			why := fmt.Sprintf("memory_restart: it has %s, and may have %s", megabytes(has),
				megabytes(m.spec.MemoryRestart))
			m.RestartSoon(caller.ReasonMemory, why)
		}
	}
	s.memory.Reset(s.looking) // closeAll may have stopped it: then the next look is the last
}

func (s *Supervisor) watchedMemory() []*managed {
	s.mu.Lock()
	defer s.mu.Unlock()
	watched := slices.DeleteFunc(s.current.Load().all(), func(m *managed) bool { return m.spec.MemoryRestart == 0 })
	if s.ended || len(watched) == 0 {
		s.memory = nil
		return nil
	}
	return watched
}

func megabytes(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/(1<<20)) }
