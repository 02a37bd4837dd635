package usage

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

const (
	// minute is the finest time step, in milliseconds. A period consists of periodSteps such steps. New values
	// are merged into the file one period at a time, and the week-long history keeps one value per period.
	minute      = 60_000
	periodSteps = 10
	// maxPrograms is the maximum number of programs recorded per period. Further programs are ignored.
	maxPrograms = 10_000
	// maxRecent is the number of periods that stay in memory while the disk hangs. The oldest periods are
	// dropped.
	maxRecent = 36
)

// daemonSeries is the name of the pseudo-program that records the daemon's own uptime. It shows for which times
// there is data.
const daemonSeries = ""

// Config says what a Recorder measures and where it writes.
type Config struct {
	Path string
	// Claim prepares the directory of the file. If it fails, the data is kept in memory only.
	Claim func() error
	// Measure returns the usage of each process since the previous call, by namespec.
	Measure func() (map[string]stats.Usage, error)
	Logger  *slog.Logger

	// MeasureHost is called once when Run begins, and then every minute. If it is nil, the host is not recorded.
	MeasureHost func() (stats.HostUsage, error)
}

// Recorder collects and stores the usage and availability of programs. It is safe for concurrent use.
type Recorder struct {
	cfg Config
	// ticked holds a token when a new minute has begun.
	ticked chan struct{}

	// disk holds a token while the file is in use. It guards store and isFailing, and is acquired before mu. It
	// is a channel so that a reader can give up when the disk hangs.
	disk  chan struct{}
	store store
	// isFailing is true if the most recent write failed, which has then been logged.
	isFailing bool

	mu sync.Mutex
	// programs holds the programs that are currently up or in unplanned downtime.
	programs map[string]*program
	// recent holds the values that are not merged into the file yet, by period number since the Unix epoch.
	recent map[int64]periodData
}

// periodData holds the per-minute usage during one ten-minute period, by program name.
type periodData map[string]*[periodSteps]slot

// program tracks a program whose uptime or downtime is being counted.
type program struct {
	missed bool      // missed is true if the program is down but should be up.
	since  time.Time // since is the time up to which the program has been counted.
}

// New returns a Recorder. It opens its file when there is something to write or to read.
func New(cfg Config) *Recorder {
	now := time.Now()
	return &Recorder{
		cfg:      cfg,
		ticked:   make(chan struct{}, 1),
		disk:     make(chan struct{}, 1),
		store:    store{cfg: cfg},
		programs: map[string]*program{daemonSeries: {since: now}},
		recent:   map[int64]periodData{},
	}
}

// HandleEvent updates the Recorder with an event from the process manager.
func (r *Recorder) HandleEvent(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		r.SetState(ev.Info)
	case event.HealthChanged:
		r.SetState(ev.Info)
	case event.ProcessRemoved:
		r.forget(func(ns process.Namespec) bool { return ns == ev.Info.Namespec() })
	case event.GroupRemoved:
		r.forget(func(ns process.Namespec) bool { return ns.Group == ev.Group })
	case event.Tick:
		if ev.Period == event.Every60 {
			wakeup.Send(r.ticked)
		}
	}
}

// SetState records the current state of a process.
func (r *Recorder) SetState(info process.Info) {
	now, name := time.Now(), info.Namespec().String()
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.programs[name]
	if p != nil {
		r.count(name, p, now)
	}
	// A scheduled job is not expected to be up between two runs, regardless of how the last run ended.
	isBetweenRuns := !info.NextRun.IsZero() && (info.State == process.Exited || info.State == process.Fatal)
	switch {
	// Starting changes nothing: after a failure the downtime continues, and a requested start is not downtime.
	case info.State == process.Starting:
	case info.State == process.Running && info.Unhealthy.Reason == "":
		r.programs[name] = &program{since: now}
	case info.State == process.Stopping, info.State == process.Stopped, info.State == process.Exited && info.Expected,
		isBetweenRuns:
		delete(r.programs, name)
	case p == nil || !p.missed:
		r.programs[name] = &program{missed: true, since: now}
	}
}

// MarkRunningElsewhere ends the downtime of a process on this node, because the process is up on another node.
func (r *Recorder) MarkRunningElsewhere(ns process.Namespec) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := ns.String()
	if p := r.programs[name]; p != nil && p.missed {
		r.count(name, p, time.Now())
		delete(r.programs, name)
	}
}

// forget stops counting the processes that were removed from the configuration. Their recorded data remains.
func (r *Recorder) forget(gone func(process.Namespec) bool) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, p := range r.programs {
		if name != daemonSeries && gone(process.ParseNamespec(name)) {
			r.count(name, p, now)
			delete(r.programs, name)
		}
	}
}

// count records the time since p was last counted as uptime or downtime. It measures with the monotonic clock.
// A gap longer than one period is not recorded, because the daemon itself must have been suspended. The caller
// holds r.mu.
func (r *Recorder) count(name string, p *program, now time.Time) {
	for remaining, end := now.Sub(p.since).Milliseconds(), now.UnixMilli(); 0 < remaining &&
		remaining <= periodSteps*minute; {
		n := min(remaining, (end-1)%minute+1)
		s := slot{up: uint32(n)}
		if p.missed {
			s = slot{missed: uint32(n)}
		}
		r.addSample(name, (end-1)/minute, s)
		remaining -= n
		end -= n
	}
	p.since = p.since.Add(now.Sub(p.since).Truncate(time.Millisecond))
}

// addSample merges s into a program's slot for the minute at, counted from the Unix epoch. The caller holds
// r.mu.
func (r *Recorder) addSample(name string, at int64, s slot) {
	if r.recent[at/periodSteps] == nil {
		r.recent[at/periodSteps] = periodData{}
	}
	n := r.recent[at/periodSteps]
	if n[name] == nil {
		if len(n) >= maxPrograms {
			return
		}
		n[name] = &[periodSteps]slot{}
	}
	n[name][at%periodSteps].add(s, minute)
}

// Run measures the programs and the host every minute and triggers background writes, until ctx is done. It
// does not wait for a write that is in progress.
func (r *Recorder) Run(ctx context.Context) {
	due := make(chan struct{}, 1)
	defer close(due)
	go r.saveWhenDue(due)
	if r.cfg.MeasureHost != nil {
		_, _ = r.cfg.MeasureHost() // The first processor load is counted from here. The next call logs an error.
	}
	for {
		select {
		case <-r.ticked:
		case <-ctx.Done():
			return
		}
		r.measure()
		select {
		case due <- struct{}{}:
		default: // The disk is slow, and the write that is due will include this minute.
		}
	}
}

// measure records what the programs and the host have used in the last minute.
func (r *Recorder) measure() {
	measured := map[string]slot{}
	if r.cfg.MeasureHost != nil {
		host, err := r.cfg.MeasureHost()
		if err != nil {
			r.cfg.Logger.Debug("cannot measure the resource usage of the host", "error", err)
		} else {
			measured = hostSlots(host)
		}
	}
	uses, err := r.cfg.Measure()
	if err != nil {
		r.cfg.Logger.Debug("cannot measure the resource usage of the programs", "error", err)
	}
	for name, use := range uses {
		measured[name] = slot{cpu: encodePercent(use.CPU), memory: uint32(min(use.Memory/1024, 1<<32-1))}
	}
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, s := range measured {
		r.addSample(name, now.Add(-time.Minute/2).UnixMilli()/minute, s)
	}
	r.countAll(now)
	for len(r.recent) > maxRecent {
		delete(r.recent, slices.Min(slices.Collect(maps.Keys(r.recent))))
	}
}

// countAll counts the time of all programs up to now. The caller holds r.mu.
func (r *Recorder) countAll(now time.Time) {
	for name, p := range r.programs {
		r.count(name, p, now)
	}
}

// copyRecent returns a copy of the wanted series of r.recent. The caller holds r.mu.
func (r *Recorder) copyRecent(wanted func(name string) bool) map[int64]periodData {
	all := map[int64]periodData{}
	for number, programs := range r.recent {
		all[number] = periodData{}
		for name, steps := range programs {
			if wanted(name) {
				all[number][name] = new(*steps)
			}
		}
	}
	return all
}
