package usage

import (
	"context"
	"math"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// History holds time series of the usage of some programs and of the host.
type History struct {
	// Step is the length of each time step in seconds.
	Step float64 `json:"step"`
	// From is the start of the first step, in seconds since the Unix epoch.
	From float64 `json:"from"`
	// Known is the number of seconds in each step during which the daemon was running. There is no data for the
	// rest.
	Known []float64 `json:"known"`
	// Programs holds the series of each requested program for which there is data.
	Programs map[string]Series `json:"programs"`
	Host     HostSeries        `json:"host,omitzero"`
}

// Series holds the usage of one program, with one value per time step.
type Series struct {
	// CPU is the load in percent of one core, or -1 if it was not measured.
	CPU []float64 `json:"cpu"`
	// Memory is the memory use in MB, or -1 if it was not measured.
	Memory []float64 `json:"memory"`
	// PeakCPU and PeakMemory hold the highest measurement of each step, whereas CPU and Memory hold the mean.
	PeakCPU    []float64 `json:"peak_cpu"`
	PeakMemory []float64 `json:"peak_memory"`
	// Up is the uptime in seconds.
	Up []float64 `json:"up"`
	// Missed is the unplanned downtime in seconds.
	Missed []float64 `json:"missed"`
}

// Read returns the recent usage of the named programs and of the host, at the finest resolution that is
// retained for the requested duration. The name of a group or of a replicated program selects the series of
// all its current and former processes. Read fails if ctx is done while another goroutine is using the file.
func (r *Recorder) Read(ctx context.Context, names []string, during time.Duration) (History, error) {
	l := 0
	for l < len(levels)-1 && levels[l].keep < during {
		l++
	}
	step := int64(levels[l].per) * minute
	last := time.Now().UnixMilli() / step
	first := last - min(during, levels[l].keep).Milliseconds()/step + 1
	wanted := selectSeries(names)
	select {
	case r.disk <- struct{}{}:
		defer r.unlockDisk()
	case <-ctx.Done():
		return History{}, ctx.Err()
	}
	if r.store.exists() {
		r.openStore()
	}
	programs := r.store.read(l, first, last, wanted, r.unwritten(wanted))
	h := History{
		Step:     float64(step) / 1000,
		From:     float64(first*step) / 1000,
		Known:    make([]float64, last-first+1),
		Programs: map[string]Series{},
	}
	h.Host = newHostSeries(programs, len(h.Known))
	for name, steps := range programs {
		if isHostSeries(name) {
			continue
		}
		if name == daemonSeries {
			for i, s := range steps {
				h.Known[i] = float64(s.up) / 1000
			}
			continue
		}
		s := Series{}
		for _, v := range steps {
			memory, peakMemory := -1.0, -1.0
			if v.cpu > 0 {
				memory, peakMemory = megabytes(v.memory), megabytes(v.memory+v.memoryExcess)
			}
			s.CPU = append(s.CPU, decodePercent(v.cpu))
			s.Memory = append(s.Memory, memory)
			s.PeakCPU = append(s.PeakCPU, decodePercent(v.cpu+v.cpuExcess))
			s.PeakMemory = append(s.PeakMemory, peakMemory)
			s.Up = append(s.Up, float64(v.up)/1000)
			s.Missed = append(s.Missed, float64(v.missed)/1000)
		}
		h.Programs[name] = s
	}
	return h, nil
}

// megabytes converts KiB to MB with one decimal place.
func megabytes(kib uint32) float64 { return math.Round(float64(kib)/102.4) / 10 }

// selectSeries returns a function that accepts the series of the daemon, the host and the named processes, programs
// and groups.
func selectSeries(names []string) func(series string) bool {
	isNamed := map[process.Namespec]bool{}
	for _, name := range names {
		isNamed[process.ParseNamespec(name)] = true
	}
	return func(series string) bool {
		ns := process.ParseNamespec(series)
		program, _, isReplica := process.ParseReplicaName(ns.Process)
		has := func(name string) bool { return isNamed[process.Namespec{Group: ns.Group, Process: name}] }
		isGroupNamed := has("") || has(ns.Group)
		return series == daemonSeries || isHostSeries(series) || isNamed[ns] || isGroupNamed || isReplica && has(program)
	}
}

// unwritten returns a copy of the values of the wanted series that have not been merged into the file yet. It first
// brings their uptime and downtime up to date.
func (r *Recorder) unwritten(wanted func(series string) bool) map[int64]periodData {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, p := range r.programs {
		if wanted(name) {
			r.count(name, p, now)
		}
	}
	return r.copyRecent(wanted)
}
