package usage

import (
	"context"
	"math"
	"slices"
	"time"
)

// History is what some programs did, step by step.
type History struct {
	Step     float64           `json:"step"`          // seconds
	From     float64           `json:"from"`          // when the first step began, in seconds since the Epoch
	Known    []float64         `json:"known"`         // for how many seconds of each step the daemon was there: of the rest, nothing is known
	Programs map[string]Series `json:"programs"`      // those of which something is known
	Host     HostSeries        `json:"host,omitzero"` // An earlier release does not send it.
}

// Series is what a program did in each step.
type Series struct {
	CPU    []float64 `json:"cpu"`    // percent of one core; -1 where it was not measured, as for Memory
	Memory []float64 `json:"memory"` // MB
	Up     []float64 `json:"up"`     // seconds in which it was up
	Missed []float64 `json:"missed"` // seconds in which it was not, and was to be
}

// Read returns what some programs and the host did in the time up to now, in the finest steps in which so long a time
// is kept. It fails if ctx ends while another use of the file is in progress.
func (r *Recorder) Read(ctx context.Context, names []string, during time.Duration) (History, error) {
	l := 0
	for l < len(levels)-1 && levels[l].keep < during {
		l++
	}
	step := int64(levels[l].per) * minute
	last := time.Now().UnixMilli() / step
	first := last - min(during, levels[l].keep).Milliseconds()/step + 1
	names = append(slices.Clone(names), self)
	select {
	case r.disk <- struct{}{}:
		defer r.unlockDisk()
	case <-ctx.Done():
		return History{}, ctx.Err()
	}
	if r.store.there() {
		r.openStore()
	}
	programs := r.store.read(l, first, last, names, r.unwritten(names))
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
		if name == self {
			for i, s := range steps {
				h.Known[i] = float64(s.up) / 1000
			}
			continue
		}
		s := Series{}
		for _, v := range steps {
			cpu, memory := decodePercent(v.cpu), -1.0
			if v.cpu > 0 {
				memory = math.Round(float64(v.memory)/102.4) / 10
			}
			s.CPU = append(s.CPU, cpu)
			s.Memory = append(s.Memory, memory)
			s.Up = append(s.Up, float64(v.up)/1000)
			s.Missed = append(s.Missed, float64(v.missed)/1000)
		}
		h.Programs[name] = s
	}
	return h, nil
}

// unwritten returns a copy of what is not merged into the file yet, up to now, of some programs and of the host.
func (r *Recorder) unwritten(names []string) map[int64]news {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range names {
		if p := r.programs[name]; p != nil {
			r.count(name, p, now)
		}
	}
	return r.copyRecent(func(name string) bool { return isHostSeries(name) || slices.Contains(names, name) })
}
