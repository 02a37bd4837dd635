package dashboard

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	records "github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

const (
	maxRuns = 20
	// linesTimeout bounds the search for the last lines of all runs, which may lie far back in a large log.
	linesTimeout = 5 * time.Second
)

// Run is one execution of a scheduled process.
type Run struct {
	Node   string  `json:"node"`
	Began  float64 `json:"began"`
	Ended  float64 `json:"ended"`  // 0 while running, or if the exit was not recorded
	Result string  `json:"result"` // waiting, running, succeeded, failed, skipped, delayed, missed, stopped or unknown
	How    string  `json:"how"`    // for example "exit status 3"
	By     string  `json:"by"`     // "its schedule", a user, or empty if the daemon started it for another reason
	Line   string  `json:"line"`   // the last line of output

	since, until time.Time // time range of the run's log lines
	pid          int       // 0 if the history records have no pid
}

// serveRuns responds with the latest runs of a process on all nodes, newest first.
func (d *Dashboard) serveRuns(w http.ResponseWriter, r *http.Request) {
	p := d.current().Process(process.ParseNamespec(r.FormValue("process")))
	if p == nil {
		writeError(w, http.StatusNotFound, "there is no process "+r.FormValue("process"))
		return
	}
	name := p.Namespec.String()
	list, err := d.readRecords(r.Context(), rpc.Map{
		{Name: "names", Value: []any{pattern.Exact(name)}},
		{Name: "n", Value: 10 * maxRuns},
	})
	if err != nil {
		writeError(w, http.StatusBadGateway, faultText(err))
		return
	}
	runs := runsOf(list)
	ctx, cancel := transit.WithTimeout(r.Context(), linesTimeout)
	defer cancel()
	var reading sync.WaitGroup
	for i := range runs {
		run := &runs[i]
		run.Node, _ = d.identifier(run.Node)
		if run.Result == "running" && !slices.Contains(p.Running, run.Node) {
			run.Result = "unknown"
		}
		run.markWaiting(p.At(run.Node))
		if r.FormValue("lines") != "" && !run.since.IsZero() {
			reading.Go(func() { run.Line = d.lastLine(ctx, name, run) })
		}
	}
	reading.Wait()
	writeJSON(w, http.StatusOK, runs)
}

// markWaiting corrects a run that is due but has no process yet, for example because it lacks the lease. The argument
// is the job's present state on the node of the run, or nil.
func (run *Run) markWaiting(info *cluster.ProcessInfo) {
	if run.Result != "running" || run.pid != 0 || info == nil {
		return
	}
	if info.State == process.Starting && info.PID == 0 && info.Waiting != "" {
		run.Result = "waiting"
		run.How = "for " + info.Waiting
	}
}

// runsOf extracts the latest runs from the history records of one process, which must be sorted oldest first.
// Start retries count as part of the same run.
func runsOf(list []records.Record) []Run {
	runs := []Run{}
	latest := map[string]int{}
	state := map[string]string{} // by node
	hasParallel := map[string]bool{}
	for _, r := range list {
		if r.Kind != records.Process {
			continue
		}
		before := &Run{}
		if i, known := latest[r.Node]; known {
			before = &runs[i]
		}
		at := r.When()
		isOwn := func(run Run) bool { return run.Result == "running" && run.Node == r.Node && run.pid == r.PID }
		if i := slices.IndexFunc(runs, isOwn); i >= 0 && r.PID != 0 {
			before = &runs[i]
		}
		switch {
		case r.State == "":
			runs = appendAbsentRun(runs, &r)
			continue
		case r.Event == records.EventParallelStart:
			run := Run{Node: r.Node, Began: node.Wall(at), Result: "running", By: "its schedule", since: at, pid: r.PID}
			if r.State == "FATAL" {
				run.Ended = run.Began
				run.Result = "failed"
				run.How = r.Outcome
			}
			runs = append(runs, run)
			hasParallel[r.Node] = true
		case r.State == "RUNNING" && before.pid == 0:
			before.pid = r.PID
		case r.State == "STARTING" && state[r.Node] != "BACKOFF":
			run := Run{Node: r.Node, Began: node.Wall(at), Result: "running", By: userOf(&r), since: at}
			if r.Event == records.EventScheduledStart {
				run.By = "its schedule"
			}
			if before.Result == "running" {
				before.Result = "unknown"
			}
			// Log timestamps may have whole seconds only, so round the start down if the previous run ended
			// earlier.
			if second := at.Truncate(time.Second); before.Ended < node.Wall(second) {
				run.since = second
			}
			if before.until.IsZero() || before.until.After(run.since) {
				before.until = run.since.Add(-time.Microsecond)
			}
			latest[r.Node] = len(runs)
			runs = append(runs, run)
		case r.PID != 0 && before.pid != 0 && r.PID != before.pid: // The start of that run is not in the list.
		case before.Result == "running" && runResults[r.State] != "":
			// Parallel runs may keep writing to the log after this run has ended.
			if hasParallel[r.Node] {
				before.until = at
			}
			before.Ended = node.Wall(at)
			before.Result = runResults[r.State]
			before.How = r.Outcome
			if recordLevel(&r) == "bad" {
				before.Result = "failed"
			}
		}
		state[r.Node] = r.State
	}
	slices.Reverse(runs)
	return runs[:min(len(runs), maxRuns)]
}

// absentResults maps the events about runs that have no process on the reporting node to their results.
var absentResults = map[records.Event]process.Result{
	records.EventSkippedRun: process.RunSkipped,
	records.EventMissedRun:  process.RunMissed,
	records.EventDelayedRun: process.RunDelayed,
	records.EventLostRun:    process.RunFailed,
}

// appendAbsentRun adds the run of a record with one of the absentResults. Consecutive skips for the same reason share
// an entry, so that they do not displace the run that causes them.
func appendAbsentRun(runs []Run, r *records.Record) []Run {
	result, isAbsent := absentResults[r.Event]
	if !isAbsent {
		return runs
	}
	run := Run{Node: r.Node, Began: node.Wall(r.When()), Result: string(result), How: r.Outcome}
	if n := len(runs); n > 0 && result == process.RunSkipped {
		if last := runs[n-1]; last.Result == run.Result && last.Node == run.Node && last.How == run.How {
			runs = runs[:n-1]
		}
	}
	return append(runs, run)
}

// runResults maps each process state that ends a run to the result of the run.
var runResults = map[string]string{"EXITED": "succeeded", "FATAL": "failed", "UNKNOWN": "failed", "STOPPED": "stopped"}

// lastLine returns the last line that a run has written, "" if its log has none or cannot be read.
func (d *Dashboard) lastLine(ctx context.Context, name string, run *Run) string {
	options := rpc.Map{
		{Name: "names", Value: []any{name}},
		{Name: "n", Value: 1},
		{Name: "grep", Value: `\S`},
		{Name: "since", Value: records.FormatTime(run.since)},
		{Name: "until", Value: records.FormatTime(cmp.Or(run.until, time.Now().Add(time.Hour)))},
	}
	var lines []output.Line
	if d.callInto(ctx, &lines, run.Node, "ops.logs", options) != nil || len(lines) == 0 {
		return ""
	}
	last := lines[len(lines)-1]
	// The time is empty or too early if the daemon has not recorded it. The line may then belong to another run.
	if last.Time < run.since.UTC().Format(output.TimeFormat) {
		return ""
	}
	return last.Text
}
