package node

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/process"
)

// Local is the part of this node's process manager that the cluster uses. Its methods must be safe for
// concurrent use.
type Local interface {
	// All returns every process with its configuration.
	All() []LocalProcess
	// Start starts a process with extra arguments, and returns after the attempt to spawn it. For Start and
	// Stop, ctx carries the caller.
	Start(ctx context.Context, ns process.Namespec, extraArgs string) error
	// Stop begins to stop a process.
	Stop(ctx context.Context, ns process.Namespec) error
	// UseArgs sets the extra arguments of a process for its next start.
	UseArgs(ns process.Namespec, extraArgs string)
	// DisableAutorestart turns off the local autorestart of a process, because the cluster handles its
	// restarts.
	DisableAutorestart(ns process.Namespec)
	// EnableAutorestart undoes DisableAutorestart.
	EnableAutorestart(ns process.Namespec)
}

// LocalProcess holds the state and the configuration of a process on this node.
type LocalProcess struct {
	Info process.Info
	Spec *process.Spec
}

// ProcessInfo converts a local process to the description that is published to the cluster.
func (c Clock) ProcessInfo(p LocalProcess, now time.Time) cluster.ProcessInfo {
	info := cluster.ProcessInfo{
		Group:          p.Info.Group,
		Name:           p.Info.Name,
		Program:        p.Spec.Program,
		Index:          p.Spec.Index,
		State:          p.Info.State,
		PID:            p.Info.PID,
		Start:          Wall(p.Info.Start),
		Stop:           Wall(p.Info.Stop),
		Now:            Wall(now),
		StartMono:      c.Mono(p.Info.Start),
		StopMono:       c.Mono(p.Info.Stop),
		NowMono:        c.Mono(now),
		Expected:       p.Info.Expected || !hasExited(p.Info.State),
		SpawnErr:       p.Info.SpawnErr,
		How:            p.Info.How,
		By:             p.Info.Cause.By.String(),
		ExtraArgs:      p.Info.ExtraArgs,
		Disabled:       p.Info.Disabled,
		ByCluster:      p.Info.Cause.Kind == caller.ReasonCluster,
		ByLogin:        p.Info.Cause.By.User,
		Origin:         originOf(p.Info.Cause),
		SpawnErrKind:   p.Info.SpawnErrKind,
		WaitKind:       p.Info.WaitKind,
		Awaited:        p.Info.Awaited,
		Unhealthy:      p.Info.Unhealthy.Reason,
		Restarts:       p.Info.Restarts,
		Repairs:        p.Info.Repairs,
		FlappingUntil:  Wall(p.Info.FlappingUntil),
		NextRun:        Wall(p.Info.NextRun),
		Job:            p.Spec.Schedule != "",
		StartSecs:      p.Spec.StartSecs,
		StopWaitSecs:   p.Spec.StopWaitSecs,
		Services:       process.JoinServices(p.Spec.Services),
		HasStdout:      p.Spec.Stdout.File != "" || p.Spec.Stdout.Syslog,
		HasStderr:      p.Spec.Stderr.File != "" || p.Spec.Stderr.Syslog,
		Waiting:        p.Info.Waiting,
		WaitsForOthers: p.Info.Needy,
		BlockedBy:      p.Info.Culprit,
		WillRestart:    p.Info.WillRestart(p.Spec),
		EndsWithNode:   p.Info.Cause.Kind == caller.ReasonDaemonEnds && !p.Info.State.IsRunning(),
	}
	for _, need := range p.Spec.Dependencies {
		info.DependsOn = info.DependsOn.With(need.Name)
	}
	info.RunPolicy = cluster.RunPolicyOf(p.Spec)
	info.LacksAutostart = info.RunPolicy == cluster.RunAlways && !p.Spec.Autostart
	info.FatalRetries = p.Info.FatalRetries
	info.IsStoppedAfterFailure = p.Info.IsStoppedAfterFailure
	info.Outcome = p.Info.Outcome
	info.DelayedRun = p.Info.DelayedRun
	info.IsRejoining = p.Info.IsRejoining
	info.Leased = p.Info.Leased
	info.IsUnready = p.Info.IsUnready
	info.Gate = p.Info.Gate
	info.AddressLost = p.Info.Unhealthy.IsAddress
	if p.Spec.Replica != nil {
		info.IsReplica = true
		info.WillRetry = p.Info.WillRetry(p.Spec)
		info.Replica.Replica = *p.Spec.Replica
		if p.Spec.HealthCheck().Kind != process.NoCheck {
			info.Replica.CheckTimeout = p.Spec.AliveTimeout
		}
		info.Replica.UnhealthyStopDelay = p.Spec.UnhealthyStopDelay()
		if p.Info.IsStoppedAsUnhealthy(p.Spec) {
			info.Replica.UnhealthyStop = p.Info.Cause.Why
		}
	}
	if p.Spec.Services != nil {
		info.ServiceIPs = process.NewNameList(process.IPs(p.Spec.Addresses)...)
	}
	if hasExited(p.Info.State) || !p.Info.FlappingUntil.IsZero() {
		info.Rollout = p.Info.Rollout
	}
	d := p.Spec.StartTimeout()
	if p.Info.State == process.Backoff && p.Spec.RestartDelay > 0 {
		d += p.Info.NextRetry.Sub(now)
	}
	if d != process.Seconds(p.Spec.StartSecs) {
		info.StartTime = d.Seconds()
	}
	if d := p.Spec.StopTimeout(); d != process.Seconds(p.Spec.StopWaitSecs) {
		info.StopTime = d.Seconds()
	}
	// The cluster has nothing to decide if the node starts the process again by itself, or if it is a replica.
	if p.Info.IsDiscarded && !info.WillRestart && !info.IsReplica {
		return info.AsLeftover()
	}
	return info
}

func originOf(cause process.Cause) cluster.Origin {
	switch {
	case cause.By.Rollout != "":
		return cluster.OriginRollout
	case cause.Kind == caller.ReasonCluster:
		return cluster.OriginCluster
	case cause.IsUserRequest():
		return cluster.OriginUser
	}
	return cluster.OriginNode
}

// hasExited reports whether s is a final state, for which the process's Expected flag is meaningful.
func hasExited(s process.State) bool {
	return s == process.Exited || s == process.Fatal || s == process.Unknown
}

// syncLocalProcesses sends the actual state of all local processes to the core, which compares it with its own
// records.
func (n *Node) syncLocalProcesses(driverCtx context.Context, first bool) {
	// The time is taken before the processes are read, so that any later event takes precedence over this list.
	n.step(driverCtx, cluster.LocalProcesses{Processes: n.localProcesses(time.Now()), First: first})
}

// localProcesses returns the state of the local processes that the node reports to the cluster core; see tracks.
func (n *Node) localProcesses(now time.Time) (infos []cluster.ProcessInfo) {
	for _, p := range n.cfg.Local.All() {
		if n.tracks(p) {
			infos = append(infos, n.clock.ProcessInfo(p, now))
		}
	}
	return infos
}

// Clock converts times to the monotonic timestamps that Supvisors' protocol sends beside wall-clock times. It
// is based on one reading of the system's monotonic clock.
type Clock struct {
	at   time.Time
	mono float64
}

// NewClock returns a Clock that is based on the current reading of the system clocks.
func NewClock() Clock {
	return Clock{at: time.Now(), mono: posix.Monotonic().Seconds()}
}

// Mono returns the value in seconds of the system's monotonic clock at t (CLOCK_MONOTONIC, as in Python's
// time.monotonic). It returns 0 for the zero time.
func (c Clock) Mono(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return c.mono + t.Sub(c.at).Seconds()
}

// Wall returns t in seconds since the Unix epoch. It returns 0 for the zero time.
func Wall(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMicro()) / 1e6
}
