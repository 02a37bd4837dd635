package process

import (
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// A scheduled job with the QUORUM partition policy belongs to the whole cluster. Every node follows the
// schedule, but only the chosen node starts the runs. With catch_up, every node also remembers the latest due
// time until the cluster has finished that run, so that the next chosen node can make up for a missed run.

// ClusterJob is the cluster-wide state of a scheduled job with the QUORUM partition policy.
type ClusterJob struct {
	// LastDue is the scheduled time of the last finished run, in seconds since the Epoch, or 0.
	LastDue int64
	// Stopped is true if a user has stopped the job, on any node.
	Stopped bool
	// Request identifies the user's last stop or start. It is 0 if there was none.
	Request int64
	// Zone is the time zone of the node that first scheduled the job. It is zero until one has.
	Zone schedule.HostZone

	// LastBegun is like LastDue, but includes another node's unfinished run, and a run recorded with a wrong clock.
	LastBegun int64
	// RunningOn is the nick of the other node that is running the job, or "".
	RunningOn string
	// Token is the latest fencing token of the job.
	Token   int64
	Outcome Outcome
	// LastSuccess is when the last successful run ended on any node, in Unix seconds, or 0.
	LastSuccess int64
	// LostNodes holds the nicks of the nodes that are down.
	LostNodes NameList
	// IsCurrent is true if this node knows what a majority knows. LacksMajority is true if it has had no majority for
	// longer than an election takes.
	IsCurrent, LacksMajority bool
}

// followClusterJob updates the local schedule with the stops, starts and runs of the job on other nodes.
func (s *step) followClusterJob() {
	job, followed := s.ownership.Job, s.followedJob
	s.followedJob = job
	s.AdoptOutcome(job.Outcome)
	if job.LastBegun != 0 && job.LastBegun != followed.LastBegun {
		s.recordDueRun(job.LastBegun)
		if followed.LastBegun == 0 {
			s.assumeRunsBefore(time.Unix(job.LastBegun, 0))
		}
	}
	switch {
	case s.plan == nil:
	case s.spec.Replica != nil: // The Master begins and ends the schedule of a replica.
	case job.Stopped && !s.m.NextRun.IsZero():
		s.m.NextRun = time.Time{}
		s.dropQueuedRun()
		s.log(slog.LevelInfo, "the schedule of '%s' is stopped in the whole cluster until the job is started",
			s.spec.Name)
	case !job.Stopped && job.Request != 0 && job.Request != followed.Request && !s.m.Disabled:
		s.startSchedule()
	}
	// Each daemon counts an interval from its own start. To keep the nodes in step, count from the last run
	// instead.
	isNewRun := job.LastDue != 0 && job.LastDue != followed.LastDue && job.LastDue != s.m.Due
	if isNewRun && s.m.NextRun.After(s.now) && s.plan.Interval() > 0 {
		s.m.NextRun = s.runAfter(time.Unix(min(job.LastDue, s.now.Unix()), 0))
	}
	if !s.ownership.Leased || s.m.NextRun.IsZero() || s.isFinished(s.m.PendingRun) {
		s.m.PendingRun = 0
	}
}

// placementWait is how long a due run waits while no node is chosen for it. A node can only be chosen once the cluster
// knows its schedule, which is a moment after that schedule has begun.
const placementWait = 5 * time.Second

// nextRunDeadline returns when runDueSchedule handles the next run, or zero if there is none.
func (m *Machine) nextRunDeadline() time.Time {
	if m.ownership.Unplaced && !m.ownership.Paused && !m.m.NextRun.IsZero() {
		return m.m.NextRun.Add(placementWait)
	}
	return m.m.NextRun
}

// runClusterJob handles a due run of a cluster-wide job. The caller has already advanced NextRun.
func (s *step) runClusterJob(due time.Time) {
	isLate := s.now.Round(0).Sub(due) >= time.Second
	latest := s.latestDue(due).Unix()
	job := s.ownership.Job
	if s.isFinished(latest) {
		// After a clock was set back, an interval must not lose a whole period.
		if next := time.Unix(job.LastDue, 0).Add(s.plan.Interval()); s.plan.Interval() > 0 && next.After(s.now) {
			s.m.NextRun = next
		}
		return
	}
	isChosen := s.ownership.RunsOn == "" && !s.ownership.Unplaced
	if isChosen && IsAhead(job.LastBegun, s.now.Unix()) && job.LastBegun != s.reportedAhead {
		s.reportedAhead = job.LastBegun
		s.reportClockError(time.Unix(job.LastBegun, 0).Sub(s.now))
	}
	if s.m.State.IsStopped() || s.m.Phase == AwaitLease && s.m.Due != 0 {
		s.openRuns(due, latest, s.delayFault(due))
	} else if isChosen { // The option overlap decides about the latest due time.
		s.omitOvertakenRuns(due)
	} else if s.m.PID != 0 { // The chosen node may be lost, and the others leave the report to it.
		s.omitRuns(RunSkipped, "the previous run has not ended", due, latest)
	}
	if s.NextRunSpec().CatchUp && (!isChosen || s.m.PID == 0) {
		s.m.PendingRun = latest
	}
	switch {
	// A start that is still waiting for its lease takes over the latest due time.
	case s.m.Phase == AwaitLease && s.m.Due != 0:
		s.m.Due = latest
		s.emit(ClaimLease{})
	case isLate && s.m.PendingRun == latest:
		// Do not start the overdue run yet; it stays in PendingRun. A daemon that has just started does not
		// know yet whether the cluster really missed that run, or which node should run the job.
	case isChosen:
		s.runNow(latest)
	}
}

// isFinished reports whether the cluster has finished the run for a scheduled time, or a later one.
func (s *step) isFinished(due int64) bool {
	last := s.ownership.Job.LastDue
	if last == 0 || s.plan == nil {
		return false
	}
	return due < last+max(1, int64(s.plan.Interval()/time.Second))
}

// latestDue returns the most recent scheduled time that is not in the future, searching from due. All nodes
// identify a missed run by that time, however long each node was down.
func (s *step) latestDue(due time.Time) time.Time {
	if interval := s.plan.Interval(); interval > 0 {
		return s.runAfter(due).Add(-interval)
	}
	now := s.now.Round(0)
	hasCome := func(t time.Time) bool { return !t.IsZero() && !t.After(now) }
	// The search looks back in growing steps, because millions of times may lie between due and now.
	for back := time.Second; back < longestCatchUp && now.Add(-back).After(due); back *= 2 {
		if next := s.plan.Next(now.Add(-back)); hasCome(next) {
			due = next
			break
		}
	}
	for next := s.plan.Next(due); hasCome(next); next = s.plan.Next(next) {
		due = next
	}
	return due
}

// longestCatchUp bounds the search of latestDue, so that its step cannot overflow.
const longestCatchUp = 100 * 365 * 24 * time.Hour
