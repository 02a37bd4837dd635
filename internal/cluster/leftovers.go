package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A leftover is a process that has outlived a killed daemon, and that the next daemon stops. It is no run of that daemon,
// so the cluster decides as it does after a reboot of the host. There are two differences: users see the process as
// STOPPING, and a start of the process waits until the leftover has ended.

// AsLeftover returns the status that a node publishes for a leftover, which must be STOPPING or STOPPED.
func (p *ProcessInfo) AsLeftover() ProcessInfo {
	if p.State == process.Stopped {
		return p.withoutRun()
	}
	info := *p
	info.IsLeftover = true
	return info
}

// withoutRun returns the status of a leftover that has ended. It reads as a process that was never started.
func (p *ProcessInfo) withoutRun() ProcessInfo {
	info := *p
	info.IsLeftover = false
	info.State = process.Stopped
	info.PID = 0
	info.Leased = false
	info.Start, info.StartMono = 0, 0
	info.Stop, info.StopMono = 0, 0
	info.How = ""
	return info
}

// countOwnCopies returns on how many nodes the process is up or STOPPING, apart from leftovers.
func (p *proc) countOwnCopies() (count int) {
	for _, n := range p.running {
		if !p.infos[n].IsLeftover {
			count++
		}
	}
	return count
}

func (p *proc) hasOwnCopy() bool { return p.countOwnCopies() > 0 }

// hasOnlyLeftovers reports whether the process is STOPPING only because of leftovers.
func (p *proc) hasOnlyLeftovers() bool { return p.state == process.Stopping && !p.hasOwnCopy() }

// ownState returns the state of the process without its leftovers.
func (p *proc) ownState() process.State {
	if p.hasOnlyLeftovers() {
		return process.Stopped
	}
	return p.state
}

// hasOnlyLeftovers reports whether the application is STOPPING only because of leftovers.
func (a *application) hasOnlyLeftovers() bool {
	return a.state == ApplicationStopping && !slices.ContainsFunc(a.procs, (*proc).hasOwnCopy)
}
