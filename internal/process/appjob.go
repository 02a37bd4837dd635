package process

import (
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// The job of an app keeps its Machine through deploys, which call SetNextSpec. The new schedule applies at once. All
// other options apply from the next run on. A manual task is treated as a job without a schedule.

// IsAppJob reports whether the process is a job of an app.
func (s *Spec) IsAppJob() bool { return s.IsInApp() && s.Replica != nil && s.RunsOnSchedule() }

// KeepsRunInDeploy reports whether the process is a job or a manual task of an app. A deploy lets its run finish.
func (s *Spec) KeepsRunInDeploy() bool { return s.IsAppJob() || s.IsInApp() && s.IsTask }

// OutlastsDeploys reports whether a deploy may give the process another spec instead of replacing it.
func (s *Spec) OutlastsDeploys() bool { return s.App.SectionSum != "" || s.KeepsRunInDeploy() }

// NextRunSpec returns the configuration of a job's schedule and of its next run.
func (m *Machine) NextRunSpec() *Spec {
	if m.deployed != nil {
		return m.deployed
	}
	return m.spec
}

// RestoreNextSpec is like SetNextSpec for a restored machine, whose next run was already planned for spec.
func (m *Machine) RestoreNextSpec(spec *Spec, now time.Time) {
	m.nextSpec = spec
	if spec.KeepsRunInDeploy() {
		m.useSchedule(spec, now)
	}
}

func (m *Machine) useSchedule(spec *Spec, now time.Time) {
	if !m.NextRunSpec().hasSameTimes(spec.Job) {
		m.setPlan(spec.Job)
	}
	m.deployed = spec
	m.deployedAt = now
}

// followDeploy applies the schedule of a job's new version. The part of an interval that has passed still counts.
func (s *step) followDeploy() {
	before, plan, next := s.NextRunSpec(), s.plan, s.nextSpec
	if next == nil || next == before || !next.KeepsRunInDeploy() {
		return
	}
	s.useSchedule(next, s.now)
	now := s.now.Round(0)
	switch {
	case s.m.NextRun.IsZero(), before.hasSameTimes(next.Job):
	case plan.Interval() > 0 && s.plan.Interval() > 0:
		s.m.NextRun = s.m.NextRun.Add(s.plan.Interval() - plan.Interval())
		if s.m.NextRun.Before(now) {
			s.m.NextRun = now
		}
	default:
		s.m.NextRun = s.plan.Next(now)
	}
}

func (j Job) hasSameTimes(other Job) bool {
	return j.Schedule == other.Schedule && j.Timezone == other.Timezone
}

// AdvanceIdleJob puts the deployed version of a job in force, unless a run has begun to execute commands. The owner
// calls it after the effects of a step, which still belong to the old version.
func (m *Machine) AdvanceIdleJob() {
	isIdle := m.m.State.IsStopped() || m.isAwaitingTurn()
	if m.deployed != nil && isIdle && m.m.PID == 0 && !m.hasRunningHooks() {
		m.setSpec(m.deployed)
	}
}

// isAwaitingTurn reports whether a start waits for other processes or nodes.
func (m *Machine) isAwaitingTurn() bool {
	return m.m.Phase == AwaitDependencies || m.m.Phase == AwaitLease
}

// overlap returns the overlap option for the run that is due. Two runs are parallel only if both versions allow it.
func (m *Machine) overlap() Overlap {
	if next := m.NextRunSpec().Overlap; next != OverlapAllow {
		return next
	}
	return m.spec.Overlap
}

// skipPausedRuns replaces runDueSchedule while Ownership.Paused is set. With catch_up, the last skipped run stays due.
func (s *step) skipPausedRuns() {
	if s.isAwaitingTurn() {
		s.setMissing("", "", "")
		s.m.BlockedBy = ""
		s.cause = Cause{Why: s.spec.PausedReason(), Kind: caller.ReasonOther}
		_ = cancelStart(s) // No caller waits for the result.
	}
	due := s.m.NextRun
	if !s.isDue(due) {
		return
	}
	s.m.NextRun = s.runAfter(due)
	s.log(slog.LevelInfo, "a run of '%s' is skipped: %s", s.spec.Name, s.spec.PausedReason())
	if s.ownership.RunsOn == "" && !s.NextRunSpec().CatchUp {
		s.omitRuns(RunSkipped, s.spec.PausedReason(), due, s.latestDue(due).Unix())
	}
	switch {
	case !s.NextRunSpec().CatchUp:
	case s.ownership.Leased:
		s.m.PendingRun = s.latestDue(due).Unix()
	default:
		s.m.RunQueued = true
	}
}

// PausedReason says why a job does not run while Ownership.Paused is set.
func (s *Spec) PausedReason() string {
	if !s.IsInApp() {
		return "the other nodes manage the job, and this node has no valid rules"
	}
	return "this node does not have the job in the app's current version, or the app's data is moving"
}

// PlannedRun returns the time of the next run, even if the job is paused.
func (i *Info) PlannedRun() time.Time {
	if i.NextRun.IsZero() {
		return i.PausedRun
	}
	return i.NextRun
}

// FormerJob is the last state of a job that has been removed from a node.
type FormerJob struct {
	Options Job
	Info    Info
}

// Inherit gives a new machine the last result and the interval of an earlier job with the same name.
func (m *Machine) Inherit(former *FormerJob) {
	info := &former.Info
	if m.spec.hasSameTimes(former.Options) {
		m.inheritedRun = info.PlannedRun()
		m.assumeRunsBefore(m.inheritedRun)
	}
	m.m.LastRun = info.LastRun
	m.AdoptOutcome(info.Outcome)
	if info.State != Exited && info.State != Fatal {
		return
	}
	m.m.State = info.State
	m.m.Start = info.Start
	m.m.Stop = info.Stop
	m.m.ExitStatus = info.ExitStatus
	m.m.ShellStatus = info.ShellStatus
	m.m.ExitText = info.How
	m.m.Expected = info.Expected
	m.m.SpawnErr = info.SpawnErr
	m.m.SpawnErrKind = info.SpawnErrKind
}
