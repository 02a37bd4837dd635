package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A process without a start_sequence may be a manual task, such as a migration or an export. This file decides which
// processes the start of a whole application leaves alone, and when a task has ended for good, so that no roll-out runs
// it again.

// RunPolicy summarizes the autostart and autorestart options of a program.
type RunPolicy string

// The values of RunPolicy.
const (
	RunUnspecified RunPolicy = ""       // Neither other policy applies.
	RunAlways      RunPolicy = "always" // The program has autostart=true or autorestart=true.
	RunOnce        RunPolicy = "once"   // The program has autostart=false and autorestart=false.
)

// RunPolicyOf returns the policy of a process.
func RunPolicyOf(spec *process.Spec) RunPolicy {
	switch {
	case (spec.Autostart && spec.Schedule == "") || spec.Autorestart == process.RestartAlways:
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

// isManualTask is like runsOnce, but false for a job and for a replica. See layout.describesManualTask for replicas.
func (p *proc) isManualTask() bool {
	for _, info := range p.infos {
		if info.Job || info.IsReplica {
			return false
		}
	}
	return p.runsOnce()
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

// SkipsTask reports whether name is a manual task that a start or restart of its whole application skips. name may be a
// process, a replica or a replicated program. All interfaces follow this rule, apart from Supervisor's "group:*",
// and "all" for a task without replicas. A task that has the same name as its group is not skipped, because the request
// then names the task too.
func (v *View) SkipsTask(name process.Namespec) bool {
	if program, _ := v.FindReplicas(name); program != nil {
		return program.IsSkippedTask()
	}
	p := v.Process(name)
	return p != nil && p.Rules.StartSequence <= 0 &&
		slices.ContainsFunc(p.Infos, func(at ProcessAt) bool { return at.Info.isSkippedTask() })
}

// SkipsLocalTask is like SkipsTask for a process of this node. It also works on a standalone daemon, whose View has only
// the replicas.
func (v *View) SkipsLocalTask(spec *process.Spec) bool {
	if spec.Replica != nil || v.Process(spec.Namespec()) != nil {
		return v.SkipsTask(spec.Namespec())
	}
	return spec.IsManualTask() && spec.Program != spec.Group
}

// isSkippedTask is like View.SkipsTask for a process that is no replica.
func (p *proc) isSkippedTask() bool {
	for _, info := range p.infos {
		if info.isSkippedTask() {
			return p.rules.StartSequence <= 0
		}
	}
	return false
}

func (i *ProcessInfo) isSkippedTask() bool {
	return i.RunPolicy == RunOnce && !i.Job && !i.IsReplica && i.Program != i.Group
}

// IsSkippedTask is like View.SkipsTask for the program.
func (p *ProgramView) IsSkippedTask() bool { return p.IsManualTask && p.Name.Process != p.Name.Group }

// IsService reports whether the replicas of the program run all the time, unlike those of a job or a manual task.
func (p *ProgramView) IsService() bool { return !p.Options.IsJob && !p.IsManualTask }
