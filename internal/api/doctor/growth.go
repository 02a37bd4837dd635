package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/usage"
)

// These constants define the growth of memory that counts as a leak.
const (
	warmUp           = 5 * time.Minute // The beginning of a run is ignored.
	minGrowthSamples = 15
	minGrowthMB      = 100
	minGrowthShare   = 0.25
)

// MinGrowthUptime is how long a process must have run before [MemoryGrowth] can find a leak.
const MinGrowthUptime = warmUp + minGrowthSamples*time.Minute

// MemoryGrowth returns a symptom if the memory of a process has grown much and steadily during its current run.
func MemoryGrowth(i *process.Info, h usage.History) (Symptom, bool) {
	s := Symptom{Kind: SymptomGrowth, Process: i.Namespec().String(), Version: i.Version, Count: 1, Started: i.Start}
	var memory []float64
	for step, mb := range h.Programs[s.Process].Memory {
		at := timespec.FromUnix(h.From + float64(step)*h.Step)
		if mb < 0 || at.Before(i.Start.Add(warmUp)) {
			continue
		}
		if memory == nil {
			s.First = at
		}
		s.Last = at
		memory = append(memory, mb)
	}
	if !isGrowing(memory) {
		return Symptom{}, false
	}
	s.Text = fmt.Sprintf("it grew from %.0f MB to %.0f MB in %.0f minutes", memory[0], memory[len(memory)-1],
		s.Last.Sub(s.First).Minutes())
	return s, true
}

// isGrowing compares the minimums of the fifths of a series, so that peaks and garbage collection do not count. Each
// fifth must add at least half of its share, which rules out a single step and a cache that levels off.
func isGrowing(memory []float64) bool {
	const parts = 5
	if len(memory) < minGrowthSamples {
		return false
	}
	var lows [parts]float64
	for i := range lows {
		lows[i] = slices.Min(memory[i*len(memory)/parts : (i+1)*len(memory)/parts])
	}
	growth := lows[parts-1] - lows[0]
	for i := range parts - 1 {
		if lows[i+1]-lows[i] < growth/(parts-1)/2 {
			return false
		}
	}
	return growth >= max(minGrowthMB, minGrowthShare*lows[0])
}
