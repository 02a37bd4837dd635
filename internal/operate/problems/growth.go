package problems

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/usage"
	"github.com/supvisors/supvisors/internal/supervisor"
)

const (
	// growthPause is the least time between two searches in the usage statistics.
	growthPause = 5 * time.Minute
	// usageTimeout limits the wait for the statistics while they are being written.
	usageTimeout = time.Second
)

// growthPeriods lists the periods that are searched. The long ones show slow leaks.
var growthPeriods = []time.Duration{24 * time.Hour, 3 * time.Hour, 30 * time.Minute}

// growthFinder finds the local processes whose memory grows steadily.
type growthFinder struct {
	recorder *usage.Recorder // recorder is nil if the daemon records no usage.

	mu       sync.Mutex
	searched time.Time
	found    []doctor.Symptom
}

// ConnectUsage supplies the usage statistics, which may be nil. It must be called between Open and Run.
func (m *Part) ConnectUsage(recorder *usage.Recorder) { m.collector.growth.recorder = recorder }

// find returns the symptoms of the runs that were growing at the last search, and repeats that search if it is due.
func (g *growthFinder) find(ctx context.Context, processes func() []supervisor.Process) []doctor.Symptom {
	g.mu.Lock()
	defer g.mu.Unlock()
	isDue := time.Since(g.searched) >= growthPause
	if g.recorder == nil || !isDue && len(g.found) == 0 {
		return nil
	}
	runs := map[string]*process.Info{}
	for _, p := range processes() {
		if p.Info.State == process.Running && !p.Spec.RunsOnSchedule() && time.Since(p.Info.Start) >= doctor.MinGrowthUptime {
			runs[p.Info.Namespec().String()] = &p.Info
		}
	}
	g.found = slices.DeleteFunc(g.found, func(s doctor.Symptom) bool { return runs[s.Process] == nil })
	if isDue && len(runs) > 0 {
		g.search(ctx, runs)
	}
	return slices.Clone(g.found)
}

// search replaces g.found, unless the statistics cannot be read. It removes the growing processes from runs.
func (g *growthFinder) search(ctx context.Context, runs map[string]*process.Info) {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()
	g.searched = time.Now()
	var found []doctor.Symptom
	for _, period := range growthPeriods {
		names := slices.Sorted(maps.Keys(runs))
		history, err := g.recorder.Read(ctx, names, period)
		if err != nil {
			return
		}
		for _, name := range names {
			if s, isGrowing := doctor.MemoryGrowth(runs[name], history); isGrowing {
				found = append(found, s)
				delete(runs, name)
			}
		}
	}
	g.found = found
}
