package stats

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"os"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/lib/posix"
)

// minPeriod is the shortest collecting period. Shorter configured periods are raised to this value.
const minPeriod = time.Second

// never is an effectively infinite duration.
const never = time.Duration(math.MaxInt64)

// Config configures a Collector.
type Config struct {
	// Identifier is the node identifier that is put into each sample.
	Identifier string
	// Host enables host statistics from the start (option stats_enabled).
	Host bool
	// Process enables process statistics from the start (option stats_enabled).
	Process bool
	// OnDemand delays periodic collection until the first reader. Before that, one measurement of each kind
	// checks that collection works.
	OnDemand bool
	// Period is the minimum time between two measurements (option stats_collecting_period). Values below 1 s
	// count as 1 s.
	Period time.Duration
	// Periods holds up to three periods over which measurements are averaged (option stats_periods).
	Periods []time.Duration
	// Depth is the number of samples in each history (option stats_histo).
	Depth int
	// Processes returns the running programs. Run calls it once per collecting period.
	Processes func() []Target
	// Publish, if not nil, receives each completed sample. It is called by Run and must not block.
	Publish func(Sample)
	// Mono returns CLOCK_MONOTONIC in seconds. If it is nil, the system clock is used.
	Mono func() float64
	// Proc is the mount point of procfs. The default is /proc.
	Proc string
	// Cgroups is the mount point of the cgroup file system. It defaults to /sys/fs/cgroup only if Proc is empty
	// too.
	Cgroups string
	// Self is the daemon's pid in Proc. Zero means the current process.
	Self int
	// Logger may be nil, which discards log messages.
	Logger *slog.Logger
	// Worker, if not nil, receives the collector's status and a heartbeat for each measurement. Its sub-workers
	// "Host" and "Process" show which statistics are enabled. The caller must report the end of Run.
	Worker *heartbeat.Worker
}

// A Target is a running program to measure.
type Target struct {
	Namespec string
	PID      int
}

// Status describes which statistics are collected, and how often.
type Status struct {
	Host    bool
	Process bool
	Period  time.Duration
	// Dormant reports that collection is on demand and no client has read the statistics yet.
	Dormant bool
}

// A Collector takes samples and keeps their histories. Its methods are safe for concurrent use, but only one
// Run may be active.
type Collector struct {
	host      *hostSampler
	processes *processSampler
	status    atomic.Pointer[Status]
	worker    *heartbeat.Worker
	// changed wakes Run after a status change.
	changed chan struct{}
	mono    func() float64
	// failures is used only by the Run goroutine.
	failures *failures
}

// New returns a Collector. It reads only the number of processors. Measuring starts with Run.
func New(cfg Config) *Collector {
	cfg = withDefaults(cfg)
	failures := &failures{logger: cfg.Logger, seen: map[failure]bool{}}
	c := &Collector{
		host:      newHostSampler(cfg, failures),
		processes: newProcessSampler(cfg, failures),
		worker:    cfg.Worker,
		changed:   make(chan struct{}, 1),
		mono:      cfg.Mono,
		failures:  failures,
	}
	c.worker.Sub("Host")
	c.worker.Sub("Process")
	c.status.Store(&Status{Host: cfg.Host, Process: cfg.Process, Period: cfg.Period, Dormant: cfg.OnDemand})
	return c
}

func withDefaults(cfg Config) Config {
	cfg.Depth = max(1, cfg.Depth)
	if cfg.Processes == nil {
		cfg.Processes = func() []Target { return nil }
	}
	if cfg.Publish == nil {
		cfg.Publish = func(Sample) {}
	}
	if cfg.Mono == nil {
		cfg.Mono = monotonic
	}
	if cfg.Proc == "" {
		cfg.Proc, cfg.Cgroups = "/proc", cmp.Or(cfg.Cgroups, "/sys/fs/cgroup")
	}
	if cfg.Self == 0 {
		cfg.Self = os.Getpid()
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return cfg
}

func monotonic() float64 { return posix.Monotonic().Seconds() }

// Run takes samples until ctx is done. It sleeps on a single timer, indefinitely if nothing is enabled. It
// first discards the data of any earlier Run, which may have stopped in the middle of a sample.
func (c *Collector) Run(ctx context.Context) {
	host := collection{name: "host", sample: c.host.sample, reset: c.host.reset, worker: c.worker.Sub("Host")}
	processes := collection{
		name:   "processes",
		sample: c.processes.sample,
		reset:  c.processes.reset,
		worker: c.worker.Sub("Process"),
	}
	for _, k := range []*collection{&host, &processes} {
		k.reset()
		defer k.worker.Set(heartbeat.Terminated)
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for dormant := c.Status().Dormant; ; {
		status := c.Status()
		period := max(status.Period, minPeriod)
		if status.Dormant {
			period = never
		} else if dormant {
			dormant = false
			host.restart()
			processes.restart()
		}
		if status.Host || status.Process {
			c.worker.Set(heartbeat.Started)
		} else {
			c.worker.Set(heartbeat.Terminated)
		}
		c.step(&host, status.Host, period)
		c.step(&processes, status.Process, period)
		timer.Reset(min(host.timeUntilDue(period), processes.timeUntilDue(period)))
		select {
		case <-ctx.Done():
			return
		case <-c.changed:
		case <-timer.C:
		}
	}
}

// step enables or disables a collection and takes a sample if one is due.
func (c *Collector) step(k *collection, on bool, period time.Duration) {
	if k.on && !on {
		k.restart()
	}
	k.on = on
	if on {
		k.worker.Set(heartbeat.Started)
	} else {
		k.worker.Set(heartbeat.Terminated)
	}
	if k.timeUntilDue(period) > 0 {
		return
	}
	// The period starts before the measurement, and timers never fire early. An integration period that is a
	// multiple of the collecting period therefore never misses its last measurement.
	k.last = time.Now()
	if err := k.sample(instant{time: k.last, mono: Float(c.mono())}); err != nil {
		c.failures.report(k.name, err)
		k.worker.Set(heartbeat.InitializationFailed)
		c.worker.Set(heartbeat.InitializationFailed)
		return
	}
	k.worker.Set(heartbeat.Initialized)
	c.worker.Set(heartbeat.Initialized)
	c.worker.Beat()
}

// collection is the state that Run keeps for either host or process statistics.
type collection struct {
	name   string
	sample func(instant) error
	reset  func()
	worker *heartbeat.Worker
	on     bool
	// last is when the most recent measurement started.
	last time.Time
}

// timeUntilDue returns the time until the next sample. The result is negative if the sample is overdue.
func (k *collection) timeUntilDue(period time.Duration) time.Duration {
	if !k.on {
		return never
	}
	return period - time.Since(k.last)
}

// restart discards the history and makes the next sample due immediately.
func (k *collection) restart() {
	k.reset()
	k.last = time.Time{}
}

// Wake signals that a client reads the statistics. The first call starts on-demand collection, and samples are
// available one period later.
func (c *Collector) Wake() {
	if c.Status().Dormant {
		// Send a heartbeat, so that liveness checks pass before the first sample.
		c.worker.Beat()
		c.change(func(s *Status) { s.Dormant = false })
	}
}

// EnableHost enables or disables host statistics. Disabling them discards their history.
func (c *Collector) EnableHost(on bool) { c.change(func(s *Status) { s.Host = on }) }

// EnableProcess enables or disables process statistics. Disabling them discards their history.
func (c *Collector) EnableProcess(on bool) { c.change(func(s *Status) { s.Process = on }) }

// SetPeriod sets the collecting period. The period counts from the last measurement, so the next may be due at
// once.
func (c *Collector) SetPeriod(period time.Duration) { c.change(func(s *Status) { s.Period = period }) }

// Status returns the most recently requested settings.
func (c *Collector) Status() Status { return *c.status.Load() }

func (c *Collector) change(set func(*Status)) {
	for {
		before := c.status.Load()
		after := *before
		set(&after)
		if c.status.CompareAndSwap(before, &after) {
			break
		}
	}
	select {
	case c.changed <- struct{}{}:
	// A wake-up for Run is already pending.
	default:
	}
}

// Cores returns the number of logical processors of the host or container, for use with the Solaris function.
func (c *Collector) Cores() int { return int(c.host.cores.Load()) }

// Memory returns the total memory in bytes on which memory percentages are based, or 0 before the first
// measurement.
func (c *Collector) Memory() float64 { return float64(c.processes.memory.Load()) }

// HostHistory returns up to Config.Depth samples of an integration period, oldest first, or nil if that period
// is not configured. The caller must not modify the slice.
func (c *Collector) HostHistory(period time.Duration) []HostSample {
	c.Wake()
	return c.host.history(period)
}

// ProcessHistory returns a program's samples for an integration period. It returns false if the period is not
// configured or the program was not running at the last measurement.
func (c *Collector) ProcessHistory(namespec string, period time.Duration) (ProcessHistory, bool) {
	c.Wake()
	return c.processes.history(namespec, period)
}
