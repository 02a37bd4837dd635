package cluster

import (
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// A user's start of a service holds until a stop, but a start of a manual task asks for one run. That run stays on its
// node, like the run of a job. A record notes that it has begun, and the Master then assigns the replica to no other
// node before the next start. A stop would not do as that record: it would end a run whose node was only cut off.

// isRunningTask reports whether a copy is a run of a manual task that has not ended. The copy may be nil.
func (l *layout) isRunningTask(h *replicaCopy) bool {
	return l.isManualTask && h != nil && h.info.isActive()
}

// isTask reports whether a process is a replica of a manual task.
func (s *replicaScheduler) isTask(info *ProcessInfo) bool {
	l := s.layoutOf(info.programName())
	return info.IsReplica && l != nil && l.isManualTask
}

func (l *layout) taskRunKey(r *replica) settings.Key {
	suffix := indexSuffix(r.index)
	if r.only != nil {
		suffix = nodeSuffix(r.only)
	}
	return settings.Key{Application: l.name.Group, Kind: settings.TaskRun, Name: l.name.Process + suffix}
}

// findTaskRun returns the record of the run that has followed the last start of a manual task, or the zero Record.
func (s *replicaScheduler) findTaskRun(l *layout, r *replica) settings.Record {
	if !l.isManualTask || r.request.Value != settings.Started {
		return settings.Record{}
	}
	if run, ok := s.settings.current.Get(l.taskRunKey(r)); ok && run.Clock > r.request.Clock {
		return run
	}
	return settings.Record{}
}

// isSpentTask reports whether a replica is a manual task that has had its run, and that no node holds any more.
func (r *replica) isSpentTask() bool { return r.taskRun.Value != "" && r.holder() == nil }

// recordTaskRuns notes the runs of a manual task that have begun or succeeded. The holder does that, and so does the
// Master, because the holder may run an earlier release.
func (s *replicaScheduler) recordTaskRuns(l *layout) {
	if !l.isManualTask {
		return
	}
	for _, r := range l.regularReplicas() {
		h := r.holder()
		if r.request.Value != settings.Started || h == nil || h.info == nil || h.node != s.self && s.master != s.self {
			continue
		}
		run := settings.Record{Key: l.taskRunKey(r), Clock: max(r.request.Clock, r.taskRun.Clock)}
		switch {
		case r.hasEnded() && h.info.State == process.Exited && h.info.Expected:
			run.Value = settings.Succeeded
		case r.taskRun.Value == "" && (h.hasChild() || r.hasEnded()):
			run.Value = settings.Begun
		}
		amended := settings.Record{Key: run.Key, Clock: run.Clock + 1}
		if run.Value != "" && run.Value != r.taskRun.Value && !s.settings.current.Covers(amended) {
			s.settings.amend(run)
		}
	}
}

// explainSpentTask returns why a replica for which isSpentTask is true does not run.
func (r *replica) explainSpentTask() string {
	if r.taskRun.Value == settings.Succeeded {
		return "its last run has succeeded"
	}
	return "its last run has failed or was lost with its node, and a manual task is not repeated"
}
