package usage

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

const (
	// minute is the finest step, in milliseconds, and portion is how many of them are written at a time. They are one step of the coarse past.
	minute  = 60_000
	portion = 10
	// maxPrograms is how many programs have a place in a portion. Further ones are left out.
	maxPrograms = 10_000
	// maxRecent is how many portions wait in memory for a disk that hangs. The oldest ones are dropped.
	maxRecent = 36
)

// self is the name under which the daemon is up as long as it runs: of other times, nothing is known.
const self = ""

// Config says what a Recorder measures and where it writes.
type Config struct {
	Path    string
	Claim   func() error                         // makes the folder of the file ready; an error leaves the past in memory
	Measure func() (map[string]stats.Use, error) // by namespec, since the last call
	Logger  *slog.Logger

	// MeasureHost is called once when Run begins, and then every minute. If it is nil, the host is not recorded.
	MeasureHost func() (stats.HostUse, error)
}

// Recorder keeps what is told of the programs. All its methods may be called from any goroutine.
type Recorder struct {
	cfg    Config
	ticked chan struct{} // holds a token when a minute has begun

	// disk holds a token while the file is used. It guards store and refused, and is taken before mu. It is a channel
	// so that a reader can give up when the disk hangs.
	disk    chan struct{}
	store   store
	refused bool // the disk has refused what was written last, which was told

	mu       sync.Mutex
	programs map[string]*program // those that are up or missed
	recent   map[int64]news      // what is not merged into the file yet, by its portions since the Epoch
}

// news is what is known of the programs in one portion.
type news map[string]*[portion]slot

// program is one that is counted.
type program struct {
	missed bool      // it is down, and should be up; else it is up
	since  time.Time // up to which it was counted
}

// New returns a Recorder. It opens its file when there is something to write or to read.
func New(cfg Config) *Recorder {
	now := time.Now()
	return &Recorder{
		cfg:      cfg,
		ticked:   make(chan struct{}, 1),
		disk:     make(chan struct{}, 1),
		store:    store{cfg: cfg},
		programs: map[string]*program{self: {since: now}},
		recent:   map[int64]news{},
	}
}

// Heard takes an event of the process manager over.
func (r *Recorder) Heard(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		r.State(ev.Info)
	case event.HealthChanged:
		r.State(ev.Info)
	case event.ProcessRemoved:
		r.forget(func(ns process.Namespec) bool { return ns == ev.Info.Namespec() })
	case event.GroupRemoved:
		r.forget(func(ns process.Namespec) bool { return ns.Group == ev.Group })
	case event.Tick:
		if ev.Period == event.Every60 {
			select {
			case r.ticked <- struct{}{}:
			default:
			}
		}
	}
}

// State takes over in which state a process is.
func (r *Recorder) State(info process.Info) {
	now, name := time.Now(), info.Namespec().String()
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.programs[name]
	if p != nil {
		r.count(name, p, now)
	}
	// Between two runs nobody expects a job to run, however the last one ended.
	rests := !info.NextRun.IsZero() && (info.State == process.Exited || info.State == process.Fatal)
	switch {
	case info.State == process.Starting: // after a failure it is still missed, else nobody has missed it yet
	case info.State == process.Running && info.Unhealthy.Reason == "":
		r.programs[name] = &program{since: now}
	case info.State == process.Stopping, info.State == process.Stopped, info.State == process.Exited && info.Expected,
		rests:
		delete(r.programs, name)
	case p == nil || !p.missed:
		r.programs[name] = &program{missed: true, since: now}
	}
}

// Elsewhere tells that a process is up on another node, so that this time does not count as downtime here.
func (r *Recorder) Elsewhere(ns process.Namespec) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := ns.String()
	if p := r.programs[name]; p != nil && p.missed {
		r.count(name, p, time.Now())
		delete(r.programs, name)
	}
}

// forget leaves out processes that are not configured any more. What is known of them remains.
func (r *Recorder) forget(gone func(process.Namespec) bool) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, p := range r.programs {
		if name != self && gone(process.ParseNamespec(name)) {
			r.count(name, p, now)
			delete(r.programs, name)
		}
	}
}

// count adds the time since a program was counted last; r.mu is held. How long that was does not depend on a clock that was set meanwhile. After more than
// a portion without a tick, the daemon itself was stopped, and nobody knows what was.
func (r *Recorder) count(name string, p *program, now time.Time) {
	for left, end := now.Sub(p.since).Milliseconds(), now.UnixMilli(); 0 < left && left <= portion*minute; {
		n := min(left, (end-1)%minute+1)
		s := slot{up: uint32(n)}
		if p.missed {
			s = slot{missed: uint32(n)}
		}
		r.note(name, (end-1)/minute, s)
		left -= n
		end -= n
	}
	p.since = p.since.Add(now.Sub(p.since).Truncate(time.Millisecond))
}

// note adds to what is known of a program in a minute since the Epoch; r.mu is held.
func (r *Recorder) note(name string, at int64, s slot) {
	if r.recent[at/portion] == nil {
		r.recent[at/portion] = news{}
	}
	n := r.recent[at/portion]
	if n[name] == nil {
		if len(n) >= maxPrograms {
			return
		}
		n[name] = &[portion]slot{}
	}
	n[name][at%portion].add(s, minute)
}

// Run measures the programs and the host every minute and has the values written, until ctx ends. It does not wait for
// a write that is in progress.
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
			r.cfg.Logger.Debug("usage of the host cannot be measured", "error", err)
		} else {
			measured = hostSlots(host)
		}
	}
	uses, err := r.cfg.Measure()
	if err != nil {
		r.cfg.Logger.Debug("usage of the programs cannot be measured", "error", err)
	}
	for name, use := range uses {
		measured[name] = slot{cpu: encodePercent(use.CPU), memory: uint32(min(use.Memory/1024, 1<<32-1))}
	}
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, s := range measured {
		r.note(name, now.Add(-time.Minute/2).UnixMilli()/minute, s)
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
func (r *Recorder) copyRecent(wanted func(name string) bool) map[int64]news {
	all := map[int64]news{}
	for number, programs := range r.recent {
		all[number] = news{}
		for name, steps := range programs {
			if wanted(name) {
				all[number][name] = new(*steps)
			}
		}
	}
	return all
}
