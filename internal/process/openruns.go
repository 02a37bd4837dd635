package process

import (
	"cmp"
	"slices"
	"time"
)

// Every node of a cluster-wide job notes each due time, and forgets it when it learns that a node has run it or reported
// it. The chosen node reports the rest, so a due time gets its outcome even if the node that should run it is lost.
// A run that may still start is reported as delayed, and stays open.

// OpenRuns is a series of due times that have neither a run nor an outcome yet. The zero value is the empty series.
type OpenRuns struct {
	First time.Time `json:"first"`
	// Last is the end of the series, and Noted is when this node began it. Both are in Unix seconds.
	Last  int64 `json:"last"`
	Noted int64 `json:"noted"`
	// Node is the other node that was chosen for the runs, or "".
	Node string `json:"node,omitempty"`
	// RunningOn is the other node that was running the job at the last due time, or "".
	RunningOn string `json:"running_on,omitempty"`
	// Fault says what has prevented the runs. It is empty if no fault is known.
	Fault string `json:"fault,omitempty"`
}

const (
	// missDelay is how long a due time stays open. It leaves time to notice the loss of a node.
	missDelay = 10 * time.Second
	// maxMissDelay limits the delay, which grows during an outage so that the reports do not flood the history.
	maxMissDelay = time.Hour
	// maxLeaseWait replaces missDelay for a run that is still expected to get its lease.
	maxLeaseWait = 5 * time.Minute
)

// These are reasons of an Omission.
const (
	reasonDown       = "the daemon was not running"
	reasonNoMajority = "there was no majority of the voters to grant its lease"
	reasonCatchUp    = "catch_up replaces several missed runs with a single run"
	reasonStopped    = "the job was stopped"
	reasonNotTaken   = "no node started it when it was due"
)

// FirstOpenRun returns the time of the earliest outstanding run of a job. A restarted daemon reports that run as missed
// or, with catch_up, makes up for it.
func (i *Info) FirstOpenRun() time.Time {
	if open := cmp.Or(i.PendingRun, i.UnreportedMiss); open != 0 && !i.PlannedRun().IsZero() {
		return time.Unix(open, 0)
	}
	return i.PlannedRun()
}

// openRuns adds the due times from first up to the Unix second last to the open runs. fault may be empty.
func (s *step) openRuns(first time.Time, last int64, fault string) {
	open := &s.m.Open
	if open.First.IsZero() {
		*open = OpenRuns{First: first, Noted: s.now.Unix()}
	}
	open.Last = last
	open.RunningOn = s.ownership.Job.RunningOn
	open.Node = cmp.Or(open.Node, s.ownership.RunsOn)
	open.Fault = cmp.Or(open.Fault, fault)
}

// forgetOpenRuns removes the open runs up to and including the Unix second last.
func (s *step) forgetOpenRuns(last int64) {
	open := &s.m.Open
	if open.First.IsZero() || last < open.First.Unix() {
		return
	}
	open.First = s.dueAfter(open.First, time.Unix(last+1, -1))
	if open.First.IsZero() || open.First.Unix() > open.Last {
		*open = OpenRuns{}
	}
}

// closeOpenRuns reports the open runs up to the Unix second last. They are missed if a fault is known, and are otherwise
// skipped for the given reason.
func (s *step) closeOpenRuns(last int64, reason string) {
	open := s.m.Open
	last = min(last, open.Last)
	if open.Fault != "" {
		s.omitRuns(RunMissed, open.Fault, open.First, last)
	} else {
		s.omitRuns(RunSkipped, reason, open.First, last)
	}
	s.forgetOpenRuns(last)
}

// settleOpenRuns gives an outcome to the open runs whose fate is known.
func (s *step) settleOpenRuns() {
	open, job := &s.m.Open, s.ownership.Job
	if s.plan == nil {
		*open = OpenRuns{}
	}
	s.forgetRunsOfOthers()
	if open.First.IsZero() {
		if s.unfinishedRun() == 0 {
			s.m.Delayed = 0
		}
		return
	}
	if job.LacksMajority {
		open.Fault = reasonNoMajority
	} else if slices.Contains(job.LostNodes.Names(), open.Node) {
		open.Fault = "its node " + open.Node + " was lost"
	}
	switch {
	case !s.ownership.Leased:
		s.closeOpenRuns(open.Last, "the job needs no lease any more")
	case s.hasBegunOpenRun():
		reason := "a later run was due before it got its lease"
		if s.spec.CatchUp {
			open.Fault, reason = "", reasonCatchUp
		}
		s.closeOpenRuns(s.m.Due-1, reason)
		s.forgetOpenRuns(s.m.Due)
	case s.m.NextRun.IsZero():
		s.skipOpenRuns(reasonStopped)
	case s.ownership.Paused:
		s.skipOpenRuns(s.spec.PausedReason())
	case job.RunningOn != "" && s.m.State.IsStopped():
		s.skipOpenRuns("the previous run has not ended on " + job.RunningOn)
	case s.isDue(s.openRunsDeadline()):
		// The run of another node is not started late, because that node may have begun it. Only catch_up accepts that
		// risk.
		switch {
		case s.ownership.Unplaced:
			open.Fault = cmp.Or(open.Fault, "no node could run it")
		case s.m.Phase == AwaitLease:
			open.Fault = cmp.Or(open.Fault, "it was still waiting for "+s.m.Missing)
		case open.RunningOn == "":
			open.Fault = cmp.Or(open.Fault, reasonNotTaken)
		}
		if open.Fault != "" && s.unfinishedRun() == open.Last {
			s.delayLastOpenRun()
		} else {
			s.closeOpenRuns(open.Last, "the previous run had not ended on "+open.RunningOn)
		}
	}
}

// unfinishedRun returns the due time of the run that this node is starting or running, or that catch_up will make up
// for. It returns 0 if there is no such run.
func (m *Machine) unfinishedRun() int64 {
	if m.m.State.IsStopped() {
		return m.m.PendingRun
	}
	return max(m.m.Due, m.m.PendingRun)
}

// delayedRun returns the value of Info.DelayedRun.
func (m *Machine) delayedRun() int64 {
	switch o := m.m.Outcome; {
	case o.Result != RunMissed || o.IsStalled:
		return 0
	case m.m.Delayed != 0:
		return m.unfinishedRun()
	}
	return m.m.PendingRun
}

// delayLastOpenRun reports the last open run as delayed. If there are earlier ones, it reports those as missed instead.
func (s *step) delayLastOpenRun() {
	open := &s.m.Open
	s.m.Delayed = open.Last
	open.Noted = s.now.Unix()
	if open.First.Unix() == open.Last {
		s.omitRuns(RunDelayed, open.Fault, open.First, open.Last)
		return
	}
	s.omitRuns(RunMissed, open.Fault, open.First, open.Last-1)
	open.First = time.Unix(open.Last, 0)
}

// forgetRunsOfOthers removes the open runs that the cluster has begun, or that another node has reported as missed.
func (s *step) forgetRunsOfOthers() {
	job := s.ownership.Job
	if s.m.Open.First.IsZero() {
		return
	}
	if job.LastBegun != 0 && (s.ownership.RunsOn != "" || !IsAhead(job.LastBegun, s.now.Unix())) {
		s.forgetOpenRuns(job.LastBegun + max(1, int64(s.plan.Interval()/time.Second)) - 1)
	}
	isOwnDelay := job.Outcome.Time == s.m.Delayed
	if job.Outcome.Result == RunMissed && !isOwnDelay && !IsAhead(job.Outcome.Time, s.now.Unix()) {
		s.forgetOpenRuns(job.Outcome.Time)
	}
}

// skipOpenRuns removes all open runs. Only the chosen node reports them.
func (s *step) skipOpenRuns(reason string) {
	if s.ownership.RunsOn == "" {
		s.omitRuns(RunSkipped, reason, s.m.Open.First, s.m.Open.Last)
	}
	s.m.Open = OpenRuns{}
}

// hasBegunOpenRun reports whether this node has got the lease for one of the open runs, or has failed to start it.
func (m *Machine) hasBegunOpenRun() bool {
	isOpen := m.m.Open.First.Unix() <= m.m.Due && m.m.Due <= m.m.Open.Last
	return isOpen && m.m.State != Stopped && !m.isAwaitingTurn() && m.m.Phase != AwaitHooks
}

// openRunsDeadline returns when this node reports the open runs, or zero if it must wait for other events.
func (m *Machine) openRunsDeadline() time.Time {
	open, job := m.m.Open, m.ownership.Job
	isReportedAsDelayed := open.Last == m.m.Delayed && open.Last == m.unfinishedRun()
	if open.First.IsZero() || m.ownership.RunsOn != "" || isReportedAsDelayed {
		return time.Time{}
	}
	delay := missDelay
	switch {
	case job.LacksMajority:
	case m.m.Phase == AwaitDependencies, m.m.Phase == AwaitHooks:
		return time.Time{}
	case !job.IsCurrent, m.m.Phase == AwaitLease, m.m.PendingRun != 0 && !m.ownership.Unplaced:
		delay = maxLeaseWait
	}
	if last := m.m.Outcome; last.Result == RunMissed {
		delay = max(delay, min(time.Duration(last.Time-last.Since)*time.Second, maxMissDelay))
	}
	return time.Unix(open.Noted, 0).Add(delay)
}
