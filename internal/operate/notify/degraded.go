package notify

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// masterReportTime is how long the other nodes give the Master to report a degraded program. After that they count
// the program as reported, so that a new Master does not repeat the notification. The time covers the default of the
// option gather and the detection of a lost Master.
const masterReportTime = 20 * time.Second

// degradedPause is the shortest time between two checks for degraded programs. When many programs change, they then
// share one write of the state file.
const degradedPause = time.Second

// watchDegraded records the degraded programs in the history until ctx ends, even if no receiver wants them. It wakes
// only when the view changes or a program is due.
func (p *Part) watchDegraded(ctx context.Context) {
	t := newTracker(masterReportTime, p.progress.problems(config.NotifyDegraded), time.Now())
	watch := p.deps.Scheduler.Watch(1)
	defer watch.Close()
	var due <-chan time.Time
	for {
		select {
		case <-watch.C:
		case <-due:
		case <-ctx.Done():
			return
		}
		view := p.deps.Scheduler.View()
		report, next := observeDegraded(t, view, time.Now())
		for _, problem := range report {
			record := problemRecord(problem, config.NotifyDegraded, view)
			if !speaksForCluster(view) {
				record = record.CopyForApp()
			}
			p.deps.History.Add(record)
		}
		p.progress.keepProblems(config.NotifyDegraded, t.reported())
		due = nil
		if !next.IsZero() {
			due = time.After(time.Until(next))
		}
		if !wakeup.Sleep(ctx, degradedPause) {
			return
		}
	}
}

// observeDegraded passes the degraded programs to t. It returns those that this node must report now, and the time at
// which it must be called again even if the view is the same. That time is zero if nothing is due.
func observeDegraded(t *tracker, view *cluster.View, now time.Time) (report []doctor.Problem, next time.Time) {
	isSpeaker := len(view.Programs) > 0 && speaksForCluster(view)
	reportsApp := func(app string) bool { return isSpeaker || view.StandsInForMaster(app) }
	var all, problems []doctor.Problem
	var deadlines []time.Time
	for _, program := range view.Programs {
		due := doctor.DegradedErrorTime(program)
		if due.IsZero() {
			continue
		}
		if !reportsApp(program.Name.Group) {
			due = due.Add(masterReportTime)
		}
		problem := doctor.DegradedProblem(view, program, doctor.Error)
		all = append(all, problem)
		if due.After(now) {
			deadlines = append(deadlines, due)
		} else {
			problems = append(problems, problem)
		}
	}
	t.quiet.observe(all, now)
	if len(problems) > 0 {
		problems = nodesOf(view).limitToKnown(problems)
	}
	report = slices.DeleteFunc(t.observe(problems, now), func(p doctor.Problem) bool {
		return !reportsApp(process.ParseNamespec(p.Name).Group)
	})
	next = t.nextDeadline()
	for _, due := range deadlines {
		next = timespec.Earlier(next, due)
	}
	return report, next
}
