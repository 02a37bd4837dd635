package cluster

import (
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A managed process without a start_sequence may be a manual task, such as a migration or an export. This file decides
// when such a process has ended for good, so that no roll-out runs it again.

// RunPolicy summarizes the autostart and autorestart options of a program.
type RunPolicy string

// The values of RunPolicy.
const (
	RunUnspecified RunPolicy = ""       // Neither other policy applies, or the node runs an earlier release.
	RunAlways      RunPolicy = "always" // The program has autostart=true or autorestart=true.
	RunOnce        RunPolicy = "once"   // The program has autostart=false and autorestart=false.
)

// RunPolicyOf returns the policy of a process.
func RunPolicyOf(spec *process.Spec) RunPolicy {
	switch {
	case spec.Autostart && spec.Schedule == "" || spec.Autorestart == process.RestartAlways:
		return RunAlways
	case spec.Autorestart == process.RestartNever:
		return RunOnce
	}
	return RunUnspecified
}

// runsOnce reports whether a process is a manual task that no roll-out may start, even if it was interrupted.
func (p *proc) runsOnce() bool {
	if p.rules.StartSequence > 0 {
		return false
	}
	for _, info := range p.infos {
		if info.RunPolicy == RunOnce {
			return true
		}
	}
	return false
}

// isFinishedBy reports whether info shows that the process has finished for good. A manual task must not run
// again even if it has failed. Such a task becomes FATAL if it exits before startsecs, whatever its exit
// status.
func (p *proc) isFinishedBy(info *ProcessInfo) bool {
	if info.State == process.Exited {
		return !info.WillRestart && !info.EndsWithNode && (info.Expected || p.rules.StartSequence <= 0)
	}
	if !info.hasFailedHere() || p.rules.StartSequence > 0 || info.RunPolicy == RunAlways {
		return false
	}
	// The process must stay desired if a roll-out started it and has to report the failure, or if it can still
	// fail over.
	failsOver := p.rules.Partition == rules.Quorum && p.rules.RunningFailure == rules.RunningFailureRestartProcess
	return info.Origin != OriginRollout && !failsOver && !info.hasFailedTakeoverCheck()
}

// MissingForRollout returns the entries of Missing that a roll-out may start. The roll-out must report them if
// they stay down.
func (v *View) MissingForRollout() []Missing {
	return matching(v.Missing(), func(m Missing) bool { return !v.Process(m.Process).runsOnce })
}
