package cluster

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// IsRollingOut reports whether a roll-out is changing a process without replicas. See ProgramView.IsRollingOut for
// replicas.
func (v *View) IsRollingOut(name process.Namespec) bool { return v.rollingOut.has(name) }

// IsLeftByStopOfAll reports whether only a "stop all" on any node keeps the replica stopped.
func (r ReplicaView) IsLeftByStopOfAll() bool { return r.stoppedByAllOn != "" }

// UptimeOf returns how long a process of the node has been up at the local time now. It extrapolates the node's own
// clock from its last tick, so the wall clocks of the two hosts need not agree.
func (n *InstanceView) UptimeOf(p *ProcessInfo, now time.Time) time.Duration {
	mono := p.NowMono
	if !n.TickAt.IsZero() {
		mono = max(mono, n.Tick.Mono+seconds(now.Sub(n.TickAt)))
	}
	return time.Duration((mono - p.StartMono) * float64(time.Second))
}

// IsJobOrTask reports whether the process runs on a schedule, or only when a user starts it.
func (p *ProcessInfo) IsJobOrTask() bool { return p.runsOnSchedule() || p.RunPolicy == RunOnce }
