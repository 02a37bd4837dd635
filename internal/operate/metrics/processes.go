package metrics

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/listeners"
)

// processStates are the states in the order of their codes.
var processStates = []process.State{process.Stopped, process.Starting, process.Running, process.Backoff,
	process.Stopping,
	process.Exited, process.Fatal, process.Unknown}

func (s sink) processes(list []supervisor.Counted) {
	in, now := map[process.State]int{}, time.Now()
	for i := range list {
		p := &list[i]
		in[p.Info.State]++
		s.process(p, now)
		s.logs(p)
	}
	for _, state := range processStates {
		s.put(processes, float64(in[state]), state.String())
	}
}

func (s sink) process(p *supervisor.Counted, now time.Time) {
	info := &p.Info
	put := func(family series, value float64) { s.put(family, value, info.Group, info.Name) }
	up := info.State.IsSignallable()
	put(processState, float64(info.State))
	s.flag(processUp, up, info.Group, info.Name)
	if up {
		put(processStartTime, seconds(info.Start))
	}
	put(processExitStatus, float64(info.ExitStatus))
	put(processStarts, float64(p.Counts.Starts))
	put(processRestarts, float64(p.Counts.Restarts))
	put(processFailedStarts, float64(info.Backoff))
	if info.State == process.Backoff {
		put(processRetryTime, seconds(info.NextRetry))
	}
	put(processAutomaticRestarts, float64(info.Restarts))
	s.flag(processFlapping, info.Flapping(now), info.Group, info.Name)
	s.checks(p)
	s.limits(p)
	if !info.NextRun.IsZero() {
		put(processNextRun, seconds(info.NextRun))
	}
	if last := info.LastRun; !last.End.IsZero() {
		put(processLastRunTime, last.Took.Seconds())
		s.flag(processLastRunFailed, last.Failed, info.Group, info.Name)
	}
}

// limits reports the resource limits of a process and, with memory_restart, its resident memory and restart
// count.
func (s sink) limits(p *supervisor.Counted) {
	r := &p.Spec.Resources
	for _, l := range []struct {
		option string
		value  float64
	}{
		{option: "memory_max", value: float64(r.Cgroup.MemoryMax)},
		{option: "memory_high", value: float64(r.Cgroup.MemoryHigh)},
		{option: "cpu_max", value: float64(r.Cgroup.CPUMax) / percent},
		{option: "pids_max", value: float64(r.Cgroup.PidsMax)},
		{option: "memory_restart", value: float64(r.MemoryRestart)},
	} {
		if l.value > 0 {
			s.put(processLimit, l.value, p.Info.Group, p.Info.Name, l.option)
		}
	}
	if r.MemoryRestart == 0 && !p.Info.WatchesMemoryMax {
		return
	}
	s.put(processMemoryRestarts, float64(p.MemoryRestarts), p.Info.Group, p.Info.Name)
	if p.Info.PID != 0 && p.Resident > 0 {
		s.put(processResident, float64(p.Resident), p.Info.Group, p.Info.Name)
	}
}

// checks reports what a process is waiting for and the results of its health checks.
func (s sink) checks(p *supervisor.Counted) {
	info := &p.Info
	if info.Waiting != "" {
		reason := "command" // a command that runs before or after the start
		switch {
		case info.Needy:
			reason = "needs"
		case info.PID != 0:
			reason = "ready_check"
		}
		s.put(processWaiting, 1, info.Group, info.Name, reason)
	}
	running := info.State == process.Running
	if p.Spec.Ready.Kind != process.NoCheck {
		s.flag(processReady, running, info.Group, info.Name)
	}
	checked := p.Spec.HealthCheck().Kind != process.NoCheck
	if checked && running {
		s.flag(processAlive, !p.Counts.Silent, info.Group, info.Name)
	}
	if checked || p.Spec.Watchdog > 0 {
		s.put(processAliveRestarts, float64(p.Counts.Hung), info.Group, info.Name)
	}
}

// logs reports the counters of the output streams that are logged.
func (s sink) logs(p *supervisor.Counted) {
	for _, to := range []struct {
		stream child.Stream
		spec   *process.LogSpec
		joined bool // set if stderr is redirected to stdout
	}{
		{stream: child.Stdout, spec: &p.Spec.Stdout, joined: false},
		{stream: child.Stderr, spec: &p.Spec.Stderr, joined: p.Spec.RedirectStderr},
	} {
		if to.joined || to.spec.File == "" && !to.spec.Syslog {
			continue
		}
		name := to.stream.String()
		log := p.Counts.Logs[to.stream]
		s.put(processLogBytes, float64(log.Bytes), p.Info.Group, p.Info.Name, name)
		s.put(processLogRotations, float64(log.Rotations), p.Info.Group, p.Info.Name, name)
		s.put(processLogFailures, float64(log.Failures), p.Info.Group, p.Info.Name, name)
	}
}

func (s sink) pools(list []listeners.Stats) {
	for _, p := range list {
		s.put(listenerQueue, float64(p.Queued), p.Name)
		s.put(listenerCapacity, float64(p.Size), p.Name)
		s.put(listenerDropped, float64(p.Dropped), p.Name)
	}
}
