package recording

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

// runRecord returns the history record for a parallel, skipped, delayed or missed run of a job. The record of a parallel
// run has the run's state.
func runRecord(c *process.RunChanged) history.Record {
	name, run := c.Info.Namespec().String(), &c.Run
	r := history.Record{Kind: history.Process, Name: name, Job: true}
	if c.ClockError != 0 {
		r.Text = fmt.Sprintf("a clock was %v ahead; the schedule of %s follows the present time", c.ClockError, name)
		return r
	}
	if o := c.Omitted; o.Count > 0 {
		switch o.Result {
		case process.RunMissed:
			r.Event = history.EventMissedRun
		case process.RunDelayed:
			r.Event = history.EventDelayedRun
		default:
			r.Event = history.EventSkippedRun
		}
		r.Text = o.Describe(name)
		r.Outcome = o.Reason
		if o.Count > 1 {
			r.Outcome += fmt.Sprintf(" (%d runs)", o.Count)
		}
		return r
	}
	r.State, r.PID, r.Alarm, r.Outcome = run.State.String(), run.PID, alarm(run), outcome(run)
	switch run.State {
	case process.Running:
		r.Event = history.EventParallelStart
		r.Text = fmt.Sprintf("%s has %d runs: pid %d, %s", name, c.Info.Runs, run.PID, run.Cause.Why)
	case process.Fatal:
		r.Event = history.EventParallelStart
		r.Text = "a run of " + name + " could not start: " + run.SpawnErr
	default:
		r.Event = changeEvent(run)
		r.Text = fmt.Sprintf("a run of %s has ended: pid %d, %s", name, run.PID, doctor.DescribeExit(run))
		if r.Event == history.EventUnexpectedExit {
			r.Text += ", not expected"
		}
	}
	return r
}
