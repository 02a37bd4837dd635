package usage

import (
	"math"
	"strings"

	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// The blocks hold the series of the host as if they were programs. No process has a slash in its name. Each series has
// its percentage in slot.cpu.
const (
	hostPrefix     = "/host/"
	hostCPU        = hostPrefix + "cpu"
	hostMemory     = hostPrefix + "memory"
	hostDiskPrefix = hostPrefix + "disk:" // The mount point follows.
)

// HostSeries says how busy the host was in each step, in percent. A step without a measurement has -1.
type HostSeries struct {
	// CPU is the mean load of all processors.
	CPU []float64 `json:"cpu"`
	// Memory is the share of memory in use, excluding caches.
	Memory []float64 `json:"memory"`
	// PeakCPU and PeakMemory hold the highest measurement of each step, whereas CPU and Memory hold the mean.
	PeakCPU    []float64 `json:"peak_cpu"`
	PeakMemory []float64 `json:"peak_memory"`
	// Disks is the share of used space, by mount point.
	Disks map[string][]float64 `json:"disks"`
	// PeakDisks holds the highest share of each step.
	PeakDisks map[string][]float64 `json:"peak_disks"`
}

func isHostSeries(name string) bool { return strings.HasPrefix(name, hostPrefix) }

// hostSlots converts one measurement of the host into the stored form, which is one slot (data point) per time
// series. The map is keyed by series name: one for memory, one for CPU if known, and one for each disk.
func hostSlots(use stats.HostUsage) map[string]slot {
	slots := map[string]slot{hostMemory: {cpu: encodePercent(use.Memory)}}
	if use.CPU >= 0 {
		slots[hostCPU] = slot{cpu: encodePercent(use.CPU)}
	}
	for point, used := range use.Disks {
		slots[hostDiskPrefix+point] = slot{cpu: encodePercent(used)}
	}
	return slots
}

// newHostSeries extracts the host's values from series, in which each entry has stepCount steps.
func newHostSeries(series map[string][]slot, stepCount int) HostSeries {
	percentages := func(name string) (means, peaks []float64) {
		means, peaks = make([]float64, stepCount), make([]float64, stepCount)
		for i := range stepCount {
			means[i], peaks[i] = -1, -1
			if steps := series[name]; steps != nil {
				means[i] = decodePercent(steps[i].cpu)
				peaks[i] = decodePercent(steps[i].cpu + steps[i].cpuExcess)
			}
		}
		return means, peaks
	}
	h := HostSeries{Disks: map[string][]float64{}, PeakDisks: map[string][]float64{}}
	h.CPU, h.PeakCPU = percentages(hostCPU)
	h.Memory, h.PeakMemory = percentages(hostMemory)
	for name := range series {
		if point, isDisk := strings.CutPrefix(name, hostDiskPrefix); isDisk {
			h.Disks[point], h.PeakDisks[point] = percentages(name)
		}
	}
	return h
}

// encodePercent returns a percentage as slot.cpu holds it.
func encodePercent(percent float64) uint32 { return uint32(math.Round(min(percent*100, 1<<30))) + 1 }

// decodePercent is the inverse of encodePercent. It returns -1 for a slot without a measurement.
func decodePercent(encoded uint32) float64 {
	if encoded == 0 {
		return -1
	}
	return float64(encoded-1) / 100
}
