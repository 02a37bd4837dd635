package stats

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/procfs"
)

// processSampler measures the programs and averages the measurements over each integration period.
type processSampler struct {
	identifier string
	proc       string
	container  container
	self       int
	targets    func() []Target
	periods    []time.Duration
	depth      int
	failures   *failures
	publish    func(Sample)
	// programs is keyed by namespec. A map is never modified after it has been stored.
	programs atomic.Pointer[map[string]*program]
	// memory is the total memory in bytes at the last measurement.
	memory atomic.Int64
}

func newProcessSampler(cfg Config, failures *failures) *processSampler {
	s := &processSampler{
		identifier: cfg.Identifier,
		proc:       cfg.Proc,
		container:  container(cfg.Cgroups),
		self:       cfg.Self,
		targets:    cfg.Processes,
		periods:    cfg.Periods,
		depth:      cfg.Depth,
		failures:   failures,
		publish:    cfg.Publish,
	}
	s.reset()
	return s
}

func (s *processSampler) reset() { s.programs.Store(&map[string]*program{}) }

func (s *processSampler) sample(at instant) error {
	targets := s.targets()
	memory, err := physicalMemory(s.proc)
	if err != nil {
		return fmt.Errorf("read physical memory: %w", err)
	}
	_, memory, _ = s.container.memory(memory)
	s.memory.Store(int64(memory))
	pids := make([]int, len(targets))
	for i, target := range targets {
		pids[i] = target.PID
	}
	all, err := readFamilies(s.proc, pids, s.failures)
	if _, read := all.processes[s.self]; err == nil && !read {
		_, err = all.add(s.proc, s.self, s.failures)
	}
	if err != nil {
		return fmt.Errorf("read processes: %w", err)
	}
	// Build a new map of the running programs, which drops the data of programs that have exited.
	before := *s.programs.Load()
	after := make(map[string]*program, len(targets)+1)
	for _, target := range targets {
		if use, up := all.totalUsage(target.PID); up {
			after[target.Namespec] = s.record(before[target.Namespec], target, use, at, memory)
		}
	}
	if use, up := all.processes[s.self]; up {
		// The daemon's children are the programs, which are measured separately.
		use.childCPUSeconds = 0
		after[Supervisord] = s.record(before[Supervisord], Target{Namespec: Supervisord, PID: s.self}, use, at, memory)
	}
	s.programs.Store(&after)
	return nil
}

// record adds a measurement to a program's history. The history starts over if the program has been restarted.
func (s *processSampler) record(known *program, target Target, use process, at instant, memory float64) *program {
	if known == nil || known.pid != target.PID || known.start != use.start {
		known = newProgram(target.PID, use, at, s.periods, s.depth)
	}
	mem := percent(use.resident, memory)
	for _, p := range known.periods {
		begin := p.last
		cpu, over := p.push(use.cpuSeconds+use.childCPUSeconds, mem, at)
		if !over {
			continue
		}
		s.publish(ProcessSample{
			Namespec:     target.Namespec,
			Identifier:   s.identifier,
			PID:          target.PID,
			NowMonotonic: at.mono,
			TargetPeriod: Float(p.period.Seconds()),
			Period:       [2]Float{Float(begin.secondsSince(known.firstSeen)), Float(at.secondsSince(known.firstSeen))},
			CPU:          cpu,
			Mem:          mem,
		})
	}
	return known
}

func (s *processSampler) history(namespec string, period time.Duration) (ProcessHistory, bool) {
	known := (*s.programs.Load())[namespec]
	if known == nil {
		return ProcessHistory{}, false
	}
	for _, p := range known.periods {
		if p.period == period {
			return ProcessHistory{PID: known.pid, Begin: known.firstSeen.mono, Points: p.points.all()}, true
		}
	}
	return ProcessHistory{}, false
}

func physicalMemory(root string) (float64, error) {
	proc, err := procfs.NewFS(root)
	if err != nil {
		return 0, err
	}
	m, err := proc.Meminfo()
	if err != nil || m.MemTotalBytes == nil {
		return 0, err
	}
	return float64(*m.MemTotalBytes), nil
}

// program holds the statistics of one run of a program.
type program struct {
	pid   int
	start uint64
	// firstSeen is the time of the first measurement.
	firstSeen instant
	periods   []*programPeriod
}

// programPeriod averages a program's measurements over one integration period, like hostPeriod.
type programPeriod struct {
	period time.Duration
	// last is the start of the current interval.
	last instant
	// work is the CPU time in seconds at the start of the current interval.
	work   float64
	points series[Point]
}

func newProgram(pid int, use process, at instant, periods []time.Duration, depth int) *program {
	p := &program{pid: pid, start: use.start, firstSeen: at}
	for _, period := range periods {
		p.periods = append(p.periods, &programPeriod{
			period: period, last: at, work: use.cpuSeconds + use.childCPUSeconds, points: series[Point]{depth: depth},
		})
	}
	return p
}

// push adds a measurement and returns the CPU load if that completes an interval. The CPU time can decrease
// when descendants leave the process tree without being reaped. The load is then reported as 0.
func (p *programPeriod) push(work float64, mem Float, at instant) (cpu Float, over bool) {
	if at.time.Sub(p.last.time) < p.period {
		return 0, false
	}
	cpu = percent(max(0, work-p.work), at.secondsSince(p.last))
	p.last = at
	p.work = work
	p.points.push(Point{NowMonotonic: at.mono, CPU: cpu, Mem: mem})
	return cpu, true
}
