package history

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process"
)

// runRecord returns the history record for a change in one of a job's parallel runs. The record has the run's
// state.
func runRecord(c *process.RunChanged) history.Record {
	name, run := c.Info.Namespec().String(), &c.Run
	r := history.Record{Kind: history.Process, Name: name, Job: true}
	if c.Skipped != "" {
		r.Event = history.EventSkippedRun
		r.Text = "a run of " + name + " is skipped: " + c.Skipped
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
