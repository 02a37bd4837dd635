package methods

import (
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/state/history/crash"
)

// RolloutOf converts the internal state of a roll-out to the form that RPC clients receive.
func RolloutOf(r rollout.Rollout) ops.Rollout {
	if r.Phase == 0 {
		return ops.Rollout{}
	}
	result := ops.Rollout{
		Name:       r.Subject.Name(),
		Number:     r.To.Number,
		Commit:     r.To.Commit.OrNil(),
		Serial:     r.ID.Serial,
		User:       r.By.User,
		Node:       r.Node(),
		Text:       r.Cause(),
		State:      r.State(),
		Failing:    r.Failing,
		Withdrawn:  r.IsWithdrawn(),
		Cause:      r.Cause(),
		RollbackTo: r.From.Number,
		Phase:      PhaseOf(r),
	}
	result.SetNotes(r.ProgressNotes())
	if r.Phase.Ended() {
		result.RollbackTo = r.Complete().Replaces
	}
	for i, node := range r.Nodes {
		result.Progress = append(result.Progress, ops.NodeProgress{Node: node, State: string(r.NodeState(i))})
	}
	if r.Subject.Kind() == rollout.Set {
		result.Set = r.To.Number
		result.Migrator = r.Migrator
	}
	if failure := r.DescribeFailure(); failure.Cause != "" {
		result.Failure = &failure
		result.Summary = crash.Summarize(failure)
	}
	if result.Text == "" || r.IsResultUnknown() {
		result.Text = result.Lines[len(result.Lines)-1]
		result.Summary = ""
	}
	result.Text = crash.RemoveQuotes(result.Text)
	return result
}

// SubjectOf returns the subject with which a client follows a roll-out. The kind Release also stands for an app.
func SubjectOf(r ops.Rollout) rollout.Subject {
	if r.Set != 0 {
		return rollout.NewSubject(rollout.Set, r.Name)
	}
	return rollout.NewSubject(rollout.Release, r.Name)
}

// TimesOf returns the times of a roll-out's steps. It returns nil unless the roll-out is done and has recorded times.
func TimesOf(r rollout.Rollout) *ops.RolloutTimes {
	if r.Phase != rollout.Done || r.Times == (rollout.Times{}) {
		return nil
	}
	return &ops.RolloutTimes{
		Prepare:     r.Times.Prepare.Seconds(),
		PrepareOnce: r.Times.PrepareOnce.Seconds(),
		Starts:      r.Times.Starts.Seconds(),
		Soak:        r.Times.Soak.Seconds(),
		After:       r.Times.After.Seconds(),
	}
}

// PhaseOf returns the phase of a roll-out as clients see it, or "" if the roll-out has ended.
func PhaseOf(r rollout.Rollout) ops.RolloutPhase {
	switch {
	case r.Phase.Ended():
		return ""
	case r.IsRemoval():
		return ops.PhaseRemoving
	case r.Phase == rollout.RollingBack:
		return ops.PhaseRollingBack
	case r.Phase == rollout.Migrating && r.MigrationTimeout > 0:
		return ops.PhaseMigrating
	case r.Phase < rollout.Changing:
		return ops.PhasePreparing
	case r.Phase > rollout.Changing:
		return ops.PhaseFinishing
	case r.Stage == rollout.InTurn:
		return ops.PhaseUpdating
	}
	return ops.PhaseChecking
}
