package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// Why is the result of ops.why. It explains the state of a process or a node.
type Why struct {
	Name   string           `xmlrpc:"name"`
	State  string           `xmlrpc:"state"`
	Text   string           `xmlrpc:"text"`
	Causes []history.Record `xmlrpc:"causes"`
	// Problems has the open problems of the subject. A query of one node has none.
	Problems []ops.Problem `xmlrpc:"problems,omitempty"`
	// Summary describes the state like Text, but without the problems and the causes. A query of one node has none.
	Summary []string `xmlrpc:"summary,omitempty"`
}

const (
	maxCauses = 20
	// lastOutputTimeout limits how long ops.why waits for the last output of a process.
	lastOutputTimeout = time.Second
	// causeLookback is how long before a process's first state change a history record, such as a user's
	// command, can still count as its cause.
	causeLookback = time.Minute
)

// explain implements ops.why, which explains the state of a process or a node. If localOnly is true, it does
// not query other nodes.
func (o *operations) explain(ctx context.Context, name string, localOnly bool) (Why, error) {
	if !localOnly {
		return o.explainWithProblems(ctx, name)
	}
	now := time.Now()
	w, lines, _ := o.describeLocally(ctx, process.ParseNamespec(name), now)
	w.Text = strings.Join(append(lines, formatCauses(w.Causes, now, false)...), "\n")
	return w, nil
}

// explainWithProblems begins the explanation of an app or a program with its open problems. For a process or a node,
// the problems follow the first line, in which scripts expect the state.
func (o *operations) explainWithProblems(ctx context.Context, name string) (w Why, err error) {
	// A node that hangs delays both the list and the explanation, so both are requested concurrently.
	listed := make(chan doctor.List, 1)
	go func() { listed <- o.listCallerProblems(ctx) }()
	view, ns := replicaView(o.scheduler), process.ParseNamespec(name)
	program, _ := o.findReplicas(ns)
	isApp := view.NamesApp(name)
	switch {
	case isApp:
		w = o.explainApp(ctx, name, view.ProgramsOf(name))
	case program != nil:
		w, err = o.explainReplicas(ctx, ns, program)
	default:
		w, err = o.topology.explainEverywhere(ctx, o, name)
	}
	list := <-listed
	if err != nil {
		if !list.HasFailedDeploy(name) {
			return Why{}, err
		}
		w, isApp = o.explainApp(ctx, name, nil), true
	}
	problems, position := list.OfProcess(w.Name), 1
	switch {
	case isApp:
		problems, position = list.OfApp(name), 0
	case program != nil && ns == program.Name:
		problems = list.OfProgram(program)
		if w.Name == ns.String() {
			position = 0
		}
	case o.view().Process(ns) == nil && len(o.view().Resolve(name)) == 1:
		problems = list.OfNode(w.Name)
	}
	w.Problems = newProblems(problems)
	for i, p := range problems {
		if p.Command == doctor.WhyCommand(name) { // The user has just run that command.
			problems[i].Command = ""
		}
	}
	w.Summary = summaryLines(w.Text, problems, list.Unknown)
	if program != nil {
		if next := nextRun(program.Replicas); next != 0 {
			w.Summary = append(w.Summary, "its next run is scheduled for "+formatTime(time.Unix(next, 0), time.Now()))
		}
	}
	w.Text = insertProblems(w.Text, position, problems, list.Unknown)
	return w, nil
}

// describeLocally returns what this node knows about a process: a Why without its text, and the lines of the summary.
// The history can have causes even if the process does not exist on this node.
func (o *operations) describeLocally(
	ctx context.Context, ns process.Namespec, now time.Time,
) (w Why, lines []string, exists bool) {
	w = Why{Name: ns.String(), Causes: o.findCauses(ctx, ns.String())}
	p, err := o.sup.Process(ns)
	if err != nil {
		return w, nil, false
	}
	w.State = p.Info.State.String()
	return w, o.summarize(ctx, &p, now), true
}

// explainEverywhere explains a process of this daemon, which is the only node.
func (standalone) explainEverywhere(ctx context.Context, o *operations, name string) (Why, error) {
	ns, now := process.ParseNamespec(name), time.Now()
	w, lines, exists := o.describeLocally(ctx, ns, now)
	if !exists {
		return Why{}, rpc.NewFault(rpc.BadName, name)
	}
	lines = append(lines, o.explainStoppedSchedule(ns)...)
	w.Text = strings.Join(append(lines, formatCauses(w.Causes, now, false)...), "\n")
	return w, nil
}

// explainEverywhere merges what all nodes know about a process. If no node has the process, name refers to a node.
func (c clustered) explainEverywhere(ctx context.Context, o *operations, name string) (Why, error) {
	ns, now := process.ParseNamespec(name), time.Now()
	w, lines, exists := o.describeLocally(ctx, ns, now)
	view := c.view()
	clusterProcess := view.Process(ns)
	if clusterProcess == nil && !exists {
		return o.explainNode(ctx, view, name, now)
	}
	// The name "all" is always valid, so the error can be ignored.
	others, _ := o.resolveTargets([]any{"all"})
	others = slices.DeleteFunc(others, func(t target) bool { return t.identifier == "" })
	latest := newestChange(w.Causes)
	var running []string
	if w.State == process.Running.String() {
		running = append(running, o.history.Node())
	}
	var responders []target
	for i, response := range o.callNodes(ctx, others, "ops.why", name, true) {
		var other Why
		if response.Error != "" || rpc.Assign(&other, response.Value) != nil {
			// Nodes that do not respond are skipped.
			continue
		}
		responders = append(responders, others[i])
		history.FillLegacyEvents(other.Causes)
		w.Causes = append(w.Causes, other.Causes...)
		if other.State == process.Running.String() {
			running = append(running, response.Node)
		}
		if at := newestChange(other.Causes); at > latest || w.State == "" {
			latest, w.State, lines = at, other.State, strings.Split(cutSummary(other.Text), "\n")
		}
	}
	if absent := findAbsentCopy(view, clusterProcess, responders, w.State != ""); absent != nil {
		loss := o.findLoss(ctx, absent.node, responders)
		w.Causes = append(w.Causes, loss...)
		w.State, lines = clusterProcess.Shown.String(), []string{absent.headline(clusterProcess, loss, now)}
	}
	if clusterProcess != nil && clusterProcess.Explanation() != "" {
		w.State = clusterProcess.Shown.String()
		since := fromEpoch(clusterProcess.Forced)
		lines = []string{fmt.Sprintf("%s is %s since %s: %s", w.Name, w.State, formatTime(since, now),
			clusterProcess.Explanation())}
	}
	if len(running) > 0 && w.State != process.Running.String() {
		slices.Sort(running)
		lines = append(lines, "it is RUNNING on "+strings.Join(running, ", "))
	}
	lines = append(lines, describeLease(o.owners, ns)...)
	lines = append(lines, o.explainStoppedSchedule(ns)...)
	slices.SortStableFunc(w.Causes, func(a, b history.Record) int { return cmp.Compare(b.Time, a.Time) })
	if len(w.Causes) > maxCauses {
		rest := w.Causes[maxCauses-1:]
		w.Causes = append(w.Causes[:maxCauses-1:maxCauses-1], rest[max(0, slices.IndexFunc(rest, isInitialStart))])
	}
	w.Text = strings.Join(append(lines, formatCauses(w.Causes, now, true)...), "\n")
	return w, nil
}

// cutSummary returns the part of a peer's ops.why text that precedes the list of causes.
func cutSummary(text string) string {
	head, _, _ := strings.Cut(text, "\n\n")
	return head
}

func newestChange(causes []history.Record) string {
	for _, r := range causes {
		if r.Kind == history.Process {
			return r.Time
		}
	}
	return ""
}

// findCauses returns the local history records that led to the state of a process, newest first. They go back
// to the beginning of its current run or of its stop.
func (o *operations) findCauses(ctx context.Context, name string) []history.Record {
	ns := process.ParseNamespec(name)
	client := caller.From(ctx)
	groupName := process.Namespec{Group: ns.Group}.String()
	owners := []string{groupName, ns.Group}
	if p, _ := o.findReplicas(ns); p != nil {
		owners = append(owners, p.Name.String())
	}
	records := o.history.Select(history.Query{
		Limit: 5 * maxCauses,
		Filter: func(r *history.Record) bool {
			return r.Name == name || r.Kind != history.Process && slices.Contains(owners, r.Name) &&
				client.MayAccess(r.Name)
		},
	})
	causes, begin := []history.Record{}, ""
	for _, r := range slices.Backward(dropUnrelatedRollouts(records, name)) {
		if begin != "" && (r.Kind == history.Process || r.Time < begin) || len(causes) == maxCauses {
			break
		}
		causes = append(causes, r)
		if r.First {
			begin = history.FormatTime(r.When().Add(-causeLookback))
		}
	}
	// In a crash loop, automatic restarts fill the list. The record of the original start is added anyway.
	if len(causes) == maxCauses && !slices.ContainsFunc(causes, isInitialStart) {
		first := o.history.Select(history.Query{
			Limit:  1,
			Filter: func(r *history.Record) bool { return r.Name == name && isInitialStart(*r) },
		})
		causes = append(causes[:maxCauses-len(first)], first...)
	}
	return causes
}

// dropUnrelatedRollouts removes the results of roll-outs from the records about name, which are sorted by time. A
// result may quote an error of any program or of a migration, so it explains only its app, and only until the next
// roll-out ends.
func dropUnrelatedRollouts(records []history.Record, name string) (kept []history.Record) {
	results := 0
	for _, r := range slices.Backward(records) {
		isResult := r.Event == history.EventRolloutEnded
		if isResult {
			results++
		}
		isOutdated := results > 1 && r.Kind == history.Config
		if !isOutdated && (!isResult || r.Name == name) {
			kept = append(kept, r)
		}
	}
	slices.Reverse(kept)
	return kept
}

// isInitialStart reports whether a record describes a start by a user or at daemon startup, as opposed to an
// automatic restart.
func isInitialStart(r history.Record) bool {
	return r.Kind == history.Process && r.State == process.Starting.String() && r.Event != history.EventRestart
}

// formatCauses formats one line for each history record, after an empty line. If nodes is true, each line names
// its node.
func formatCauses(causes []history.Record, now time.Time, nodes bool) (lines []string) {
	if len(causes) > 0 {
		lines = append(lines, "")
	}
	for _, r := range causes {
		where := ""
		if nodes {
			where = " " + r.Node
		}
		lines = append(lines, formatTime(r.When(), now)+where+" "+r.Text)
	}
	return lines
}

// stateSince returns the stop time of a process that is down, and the start time of any other process. A start that
// could not spawn a child does not change the stop time of the previous run.
func stateSince(i *process.Info) time.Time {
	if (i.State.IsStopped() || i.State == process.Backoff) && i.Stop.After(i.Start) {
		return i.Stop
	}
	return i.Start
}

// summarize returns the first lines of the ops.why text for a local process: its state, the reasons and its
// last output.
func (o *operations) summarize(ctx context.Context, p *supervisor.Process, now time.Time) []string {
	i := &p.Info
	text := i.Namespec().String() + " is " + i.State.String()
	if since := stateSince(i); !since.IsZero() {
		text += " since " + formatTime(since, now)
	}
	var reasons []string
	if i.State != process.Running {
		if i.WaitKind == process.WaitForLease {
			reasons = append(reasons, "waiting for "+i.Waiting)
		} else if i.Waiting != "" {
			reasons = append(reasons, "waits for "+i.Waiting)
		}
		if failure := o.sup.AwaitedCheckFailure(i.Namespec()); failure != nil {
			reasons = append(reasons, "last response: "+failure.Error())
		}
		if how := doctor.DescribeExit(i); how != "" {
			reasons = append(reasons, how)
		}
		if by := i.Cause.By.String(); by != "" && i.State == process.Stopped && !i.Stop.IsZero() {
			reasons = append(reasons, "stopped by "+by)
		}
	}
	if i.Runs > 0 {
		reasons = append(reasons, fmt.Sprintf("%d runs are in progress (overlap=allow)", i.Runs))
	}
	last := o.lastCrash(i)
	if last != nil && last.Cause != "" && i.State != process.Running {
		reasons = append(reasons, last.Cause)
	}
	for _, problem := range doctor.Process(i, now) {
		switch problem.Check {
		case doctor.Flapping:
			reasons = append(reasons, fmt.Sprintf("it is flapping: it was restarted automatically %d times", i.Restarts))
		case doctor.Unhealthy:
			reasons = append(reasons, problem.Problem+", since "+formatTime(i.Unhealthy.Since, now))
		}
	}
	if i.Start.IsZero() && i.State == process.Stopped && !p.Spec.Autostart && p.Spec.Replica == nil {
		reasons = append(reasons, "no user has started it, and it has autostart=false")
	}
	if i.Start.IsZero() && i.State == process.Stopped && o.catchUp != nil {
		if reason := o.catchUp(); reason != "" {
			reasons = append(reasons, reason)
		}
	}
	if len(reasons) > 0 {
		text += ": " + strings.Join(reasons, ", ")
	}
	lines := []string{text}
	label, output := o.lastOutput(ctx, i, last)
	if words := crash.LastLine(output); words != "" {
		lines = append(lines, label+": "+words)
	}
	if hint := doctor.DenialHint(&p.Spec.Protection, slices.Concat(output, []string{i.SpawnErr})); hint != "" {
		lines = append(lines, hint)
	}
	if lost := o.sup.LogProblem(i.Namespec()); lost != "" {
		lines = append(lines, "its output is lost: "+lost)
	}
	for _, problem := range doctor.UnenforcedLimits(p) {
		lines = append(lines, problem.Problem+": "+problem.Hint)
	}
	for _, p := range doctor.Survivors(o.sup.Survivors()) {
		if p.Name == i.Namespec().String() {
			lines = append(lines, p.Problem+": "+p.Hint)
		}
	}
	return lines
}

// explainNode implements ops.why for the name of a node.
func (o *operations) explainNode(ctx context.Context, view *cluster.View, name string, now time.Time) (Why, error) {
	found := view.Resolve(name)
	if len(found) != 1 {
		return Why{}, rpc.NewFault(rpc.BadName, name)
	}
	i := found[0]
	w := Why{Name: i.Nick, State: i.State.String(), Causes: o.findCauses(ctx, i.Nick)}
	line := strings.Join(append([]string{i.Nick + " is " + w.State}, i.Reasons()...), ", ")
	if i.State == cluster.InstanceStopped || i.State == cluster.InstanceFailed {
		switch {
		case i.TickAt.IsZero():
			line += ": there has been no contact yet"
		case i.DownReason.IsPlanned():
			line += ", and was last seen at " + formatTime(i.TickAt, now)
		default:
			line += ": there has been no contact since " + formatTime(i.TickAt, now)
		}
	}
	w.Text = strings.Join(append([]string{line}, formatCauses(w.Causes, now, true)...), "\n")
	return w, nil
}

// formatTime formats t in local time. It omits the date if t is on the same day as now.
func formatTime(t, now time.Time) string {
	t, now = t.Local(), now.Local()
	if t.YearDay() == now.YearDay() && t.Year() == now.Year() {
		return t.Format("15:04:05")
	}
	return t.Format("2006-01-02 15:04:05")
}

// findProcess returns the local process with the given name, or a BAD_NAME fault.
func (o *operations) findProcess(name string) (supervisor.Process, error) {
	p, err := o.sup.Process(process.ParseNamespec(name))
	if err != nil {
		err = rpc.NewFault(rpc.BadName, name)
	}
	return p, err
}

// lastCrash returns the crash report for the last run of a process, or nil if that run did not crash.
func (o *operations) lastCrash(i *process.Info) *crash.Report {
	// An earlier crash is irrelevant if the process was started on request since then.
	if i.Stop.IsZero() || i.PID != 0 && i.Restarts == 0 {
		return nil
	}
	reports := o.crashes.Select(isName(i.Namespec().String()))
	if len(reports) == 0 || reports[0].When().Before(i.Stop.Truncate(time.Microsecond)) {
		return nil
	}
	return &reports[0]
}

// lastOutput returns the last output lines of a process, and a label for them. If the process was restarted
// after a crash, the lines are from the crashed run. Otherwise they are from the latest run, and there are none
// while the process is RUNNING.
func (o *operations) lastOutput(ctx context.Context, i *process.Info, last *crash.Report) (string, []string) {
	if i.PID != 0 && last != nil && crash.LastLine(last.Output) != "" {
		return "last output of the previous run", last.Output
	}
	if i.State == process.Running {
		return "", nil
	}
	ctx, end := context.WithTimeout(ctx, lastOutputTimeout)
	defer end()
	// After an error or a timeout, the explanation simply omits the output.
	lines, _ := o.sup.LastLines(ctx, i.Namespec())
	return "last output", lines
}
