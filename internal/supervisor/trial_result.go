package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// TrialResult says what a Trial has done on this node so far.
type TrialResult struct {
	// Restarted lists the processes that were up and have been restarted or replaced.
	Restarted []process.Namespec
	// Started lists the processes that were down or new, including those that Include has found.
	Started []process.Namespec
	// Notes holds the lines of AddNote.
	Notes []string
	// Checked lists the monitored processes, whether or not their failure is tolerated.
	Checked []process.Namespec
	// Added lists the cluster-managed processes that are new on this node.
	Added []process.Namespec
	// Removed lists the cluster-managed processes that were up on this node and have been removed.
	Removed []process.Namespec
	Left    []LeftAlone
	// Failing lists the failures that were tolerated and so did not fail the trial.
	Failing []*UnhealthyError
}

// UnhealthyError reports that a process has failed during a Trial.
type UnhealthyError struct {
	Info process.Info // Info is the state of the process at the time of the failure.
	// Reason explains a failure that is not visible in the process state, and that the "why" command therefore
	// cannot explain. An example is a RUNNING process that has never passed its alive_check.
	Reason string
	// IsBadPage is true if a deploy has rejected the page of a replica. Reason then holds the verdict.
	IsBadPage bool
	// HasUnknownDependency is true if the process waits for a dependency that matches no process.
	HasUnknownDependency bool
}

// Error implements error.
func (e *UnhealthyError) Error() string {
	if e.IsBadPage {
		return e.Info.Namespec().String() + ": " + e.Reason
	}
	text := e.Info.Namespec().String() + " is " + e.Info.State.String()
	if e.Reason != "" {
		text += ", but " + e.Reason
	}
	return text
}

// LeftAlone is a process that still runs the old version, or that a Trial has deliberately not started.
type LeftAlone struct {
	Namespec process.Namespec
	Reason   LeftReason
}

// String returns a sentence about the process for users.
func (l LeftAlone) String() string { return l.Namespec.String() + " " + l.Reason.String() }

// LeftReason is why a Trial has left a process alone.
type LeftReason string

// These are the reasons for which a Trial skips a process.
const (
	LeftRunningJob   LeftReason = "running_job"
	LeftRetiredJob   LeftReason = "retired_job"
	LeftEndedRun     LeftReason = "ended_run"
	LeftRunningTask  LeftReason = "running_task"
	LeftRetiredTask  LeftReason = "retired_task"
	LeftEndedTask    LeftReason = "ended_task"
	LeftStopped      LeftReason = "stopped"
	LeftDisabled     LeftReason = "disabled"
	LeftDrained      LeftReason = "drained"
	LeftNeedsStopped LeftReason = "needs_stopped"
	LeftNoMajority   LeftReason = "no_majority"
)

var leftReasonTexts = map[LeftReason]string{
	LeftRunningJob:   "is a running job, and gets the new version at its next run",
	LeftRetiredJob:   "is a running job, and is removed from this node when its run has ended",
	LeftEndedRun:     "was in a run, and was stopped because the new version needs its name or its sockets",
	LeftRunningTask:  "is a running manual task, and gets the new version at its next start",
	LeftRetiredTask:  "is a running manual task, and is removed from this node when its run has ended",
	LeftEndedTask:    "is a manual task, and is not run again",
	LeftStopped:      "was stopped on request, and stays stopped",
	LeftDisabled:     "is disabled, and gets the new version at its next start",
	LeftDrained:      "is not started, because the node is drained",
	LeftNeedsStopped: "is not restarted, because a process that it depends on is stopped",
	LeftNoMajority:   "is not checked, because it cannot start without a majority of the voters",
}

// String returns the reason as a phrase that follows the process name in a message.
func (r LeftReason) String() string { return leftReasonTexts[r] }

// Result returns what the trial has done and seen so far.
func (t *Trial) Result() TrialResult {
	t.mu.Lock()
	defer t.mu.Unlock()
	result := TrialResult{
		Restarted: slices.Clone(t.result.Restarted),
		Started:   slices.Clone(t.result.Started),
		Notes:     slices.Clone(t.result.Notes),
		Added:     slices.Clone(t.result.Added),
		Removed:   slices.Clone(t.result.Removed),
		Left:      slices.Clone(t.result.Left),
	}
	for _, w := range t.watchers {
		if w.phase == phaseRemoved {
			continue
		}
		if w.phase == phaseStopped {
			result.Left = append(result.Left, LeftAlone{Namespec: w.name, Reason: LeftStopped})
			continue
		}
		if w.phase == phaseNoMajority {
			result.Left = append(result.Left, LeftAlone{Namespec: w.name, Reason: LeftNoMajority})
			continue
		}
		result.Checked = append(result.Checked, w.name)
		if w.tolerated && w.failure != nil {
			result.Failing = append(result.Failing, w.failure)
		}
	}
	return result
}

// record changes the result under the lock.
func (t *Trial) record(change func(*TrialResult)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.result)
}

func (t *Trial) recordStart(name process.Namespec, wasUp bool) {
	t.record(func(r *TrialResult) {
		switch {
		case slices.Contains(r.Restarted, name) || slices.Contains(r.Started, name):
		case wasUp:
			r.Restarted = append(r.Restarted, name)
		default:
			r.Started = append(r.Started, name)
		}
	})
}

// recordSkipped records why the trial did not start or restart a process. It ignores an empty reason.
func (t *Trial) recordSkipped(name process.Namespec, reason LeftReason) {
	left := LeftAlone{Namespec: name, Reason: reason}
	t.record(func(r *TrialResult) {
		if reason != "" && !slices.Contains(r.Left, left) {
			r.Left = append(r.Left, left)
		}
	})
}

// watcherOf returns the watcher of a process, or nil.
func (t *Trial) watcherOf(name process.Namespec) *watcher {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i := slices.IndexFunc(t.watchers, func(w *watcher) bool { return w.name == name }); i >= 0 {
		return t.watchers[i]
	}
	return nil
}

// hasHandled reports whether the trial watches a process, or has left it running the old version.
func (t *Trial) hasHandled(name process.Namespec) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.watchers, func(w *watcher) bool { return w.name == name }) ||
		slices.Contains(t.result.Left, LeftAlone{Namespec: name, Reason: LeftRunningTask})
}
