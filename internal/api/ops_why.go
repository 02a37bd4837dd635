package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// Why is the answer of ops.why.
type Why struct {
	Name   string           `xmlrpc:"name"`
	State  string           `xmlrpc:"state"`
	Text   string           `xmlrpc:"text"`
	Causes []history.Record `xmlrpc:"causes"`
}

const (
	maxCauses = 20
	// wordsWait is how long the last line of output is waited for.
	wordsWait = time.Second
	// before is how long what others have done may lie before the first change that it has led to.
	before = time.Minute
)

// why tells why a process, or a node, is as it is. With here, this node alone is asked.
func (o *operations) why(ctx context.Context, name string, here bool) (Why, error) {
	ns, now := process.ParseNamespec(name), time.Now()
	w := Why{Name: ns.String(), Causes: o.causes(ctx, ns.String())}
	var lines []string
	p, err := o.sup.Process(ns)
	if err == nil {
		w.State = p.Info.State.String()
		lines = o.headlines(ctx, &p, now)
	}
	if o.cluster == nil || here {
		if err != nil && !here {
			return Why{}, rpc.NewFault(rpc.BadName, name)
		}
		w.Text = strings.Join(append(lines, told(w.Causes, now, false)...), "\n")
		return w, nil
	}
	view := o.cluster.View()
	shown := view.Process(ns)
	if shown == nil && err != nil {
		return o.whyNode(ctx, view, name, now)
	}
	others, _ := o.targets([]any{"all"}) // all is no wrong name
	others = slices.DeleteFunc(others, func(t target) bool { return t.identifier == "" })
	latest := newestChange(w.Causes)
	var running []string
	if w.State == process.Running.String() {
		running = append(running, o.history.Node())
	}
	var answering []target
	for i, answer := range o.ask(ctx, others, "ops.why", name, true) {
		var other Why
		if answer.Error != "" || rpc.Assign(&other, answer.Value) != nil {
			continue // those that are there are enough
		}
		answering = append(answering, others[i])
		history.FillLegacyEvents(other.Causes)
		w.Causes = append(w.Causes, other.Causes...)
		if other.State == process.Running.String() {
			running = append(running, answer.Node)
		}
		if at := newestChange(other.Causes); at > latest || w.State == "" {
			latest, w.State, lines = at, other.State, strings.Split(first(other.Text), "\n")
		}
	}
	if absent := findAbsentCopy(view, shown, answering, w.State != ""); absent != nil {
		loss := o.findLoss(ctx, absent.node, answering)
		w.Causes = append(w.Causes, loss...)
		w.State, lines = shown.Shown.String(), []string{absent.headline(shown, loss, now)}
	}
	if shown != nil && shown.Explanation() != "" {
		w.State = shown.Shown.String()
		since := fromEpoch(shown.Forced)
		lines = []string{fmt.Sprintf("%s is %s since %s: %s", w.Name, w.State, clock(since, now), shown.Explanation())}
	}
	if len(running) > 0 && w.State != process.Running.String() {
		slices.Sort(running)
		lines = append(lines, "it is RUNNING on "+strings.Join(running, ", "))
	}
	lines = append(lines, ownerLines(o.owners, ns)...)
	if shown != nil {
		for _, p := range doctor.Member(view, view.Application(ns.Group), shown, now) {
			if p.Check == doctor.Conflict || p.Check == doctor.Missing {
				lines = append(lines, p.Problem+": "+p.Cure)
			}
		}
	}
	slices.SortStableFunc(w.Causes, func(a, b history.Record) int { return cmp.Compare(b.Time, a.Time) })
	if len(w.Causes) > maxCauses {
		rest := w.Causes[maxCauses-1:]
		w.Causes = append(w.Causes[:maxCauses-1:maxCauses-1], rest[max(0, slices.IndexFunc(rest, begins))])
	}
	w.Text = strings.Join(append(lines, told(w.Causes, now, true)...), "\n")
	return w, nil
}

// first returns what stands before the causes in the text of a peer.
func first(text string) string {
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

// causes returns what has led to the state of a process here, newest first, back to where its present run, or its end, began.
func (o *operations) causes(ctx context.Context, name string) []history.Record {
	ns := process.ParseNamespec(name)
	who := caller.From(ctx)
	whole := process.Namespec{Group: ns.Group}.String()
	records := o.history.Select(history.Query{
		Most: 5 * maxCauses,
		Keep: func(r *history.Record) bool {
			return r.Name == name || r.Kind != history.Process && (r.Name == whole || r.Name == ns.Group) &&
				who.May(r.Name)
		},
	})
	causes, begin := []history.Record{}, ""
	for _, r := range slices.Backward(records) {
		if begin != "" && (r.Kind == history.Process || r.Time < begin) || len(causes) == maxCauses {
			break
		}
		causes = append(causes, r)
		if r.First {
			begin = history.At(r.When().Add(-before))
		}
	}
	if len(causes) == maxCauses && !slices.ContainsFunc(causes, begins) { // it ends again and again: who has started it counts all the same
		first := o.history.Select(history.Query{
			Most: 1,
			Keep: func(r *history.Record) bool { return r.Name == name && begins(*r) },
		})
		causes = append(causes[:maxCauses-len(first)], first...)
	}
	return causes
}

// begins reports whether a process was started by somebody, or with the daemon, and not again by itself.
func begins(r history.Record) bool {
	return r.Kind == history.Process && r.State == process.Starting.String() && r.Event != history.EventRestart
}

// told says causes, a line each.
func told(causes []history.Record, now time.Time, nodes bool) (lines []string) {
	if len(causes) > 0 {
		lines = append(lines, "")
	}
	for _, r := range causes {
		where := ""
		if nodes {
			where = " " + r.Node
		}
		lines = append(lines, clock(r.When(), now)+where+" "+r.Text)
	}
	return lines
}

// headlines are the sentences that come first.
func (o *operations) headlines(ctx context.Context, p *supervisor.Process, now time.Time) []string {
	i := &p.Info
	text := i.Namespec().String() + " is " + i.State.String()
	since := i.Start
	if i.State.IsStopped() && !i.Stop.IsZero() {
		since = i.Stop
	}
	if !since.IsZero() {
		text += " since " + clock(since, now)
	}
	var why []string
	if i.State != process.Running {
		if i.WaitKind == process.WaitForLease {
			why = append(why, "waiting for "+i.Waiting)
		} else if i.Waiting != "" {
			why = append(why, "waits for "+i.Waiting)
		}
		if how := doctor.Ending(i); how != "" {
			why = append(why, how)
		}
		if by := i.Cause.By.String(); by != "" && i.State == process.Stopped && !i.Stop.IsZero() {
			why = append(why, "stopped by "+by)
		}
	}
	if i.Runs > 0 {
		why = append(why, fmt.Sprintf("%d runs are in progress (overlap=allow)", i.Runs))
	}
	last := o.lastCrash(i)
	if last != nil && last.Cause != "" && i.State != process.Running {
		why = append(why, last.Cause)
	}
	for _, problem := range doctor.Process(i, now) {
		switch problem.Check {
		case doctor.Flapping:
			why = append(why, fmt.Sprintf("it is flapping, started again %d times by itself", i.Restarts))
		case doctor.Unhealthy:
			why = append(why, problem.Problem+", since "+clock(i.Unhealthy.Since, now))
		}
	}
	if i.Start.IsZero() && i.State == process.Stopped && !p.Spec.Autostart {
		why = append(why, "no user has started it, and it has autostart=false")
	}
	if i.Start.IsZero() && i.State == process.Stopped && o.catchUp != nil {
		if reason := o.catchUp(); reason != "" {
			why = append(why, reason)
		}
	}
	if len(why) > 0 {
		text += ": " + strings.Join(why, ", ")
	}
	lines := []string{text}
	label, output := o.lastOutput(ctx, i, last)
	if words := crash.LastLine(output); words != "" {
		lines = append(lines, label+": "+words)
	}
	if hint := doctor.DenialHint(&p.Spec.Protection, slices.Concat(output, []string{i.SpawnErr})); hint != "" {
		lines = append(lines, hint)
	}
	if lost := o.sup.Lost(i.Namespec()); lost != "" {
		lines = append(lines, "its output is lost: "+lost)
	}
	for _, problem := range doctor.UnenforcedLimits(p) {
		lines = append(lines, problem.Problem+": "+problem.Cure)
	}
	for _, p := range doctor.Survivors(o.sup.Survivors()) {
		if p.Name == i.Namespec().String() {
			lines = append(lines, p.Problem+": "+p.Cure)
		}
	}
	return lines
}

// whyNode tells why a node is as it is.
func (o *operations) whyNode(ctx context.Context, view *cluster.View, name string, now time.Time) (Why, error) {
	found := view.Resolve(name)
	if len(found) != 1 {
		return Why{}, rpc.NewFault(rpc.BadName, name)
	}
	i := found[0]
	w := Why{Name: i.Nick, State: i.State.String(), Causes: o.causes(ctx, i.Nick)}
	line := strings.Join(append([]string{i.Nick + " is " + w.State}, i.Reasons()...), ", ")
	if i.State == cluster.InstanceStopped || i.State == cluster.InstanceFailed {
		switch {
		case i.TickAt.IsZero():
			line += ": nothing was heard of it yet"
		case i.Absence.Planned():
			line += ", and was last heard at " + clock(i.TickAt, now)
		default:
			line += ": nothing was heard of it since " + clock(i.TickAt, now)
		}
	}
	lines := []string{line}
	for _, p := range o.examine(ctx) {
		if p.Name == i.Nick && doctor.OfNodes(p.Check) {
			lines = append(lines, p.Problem+": "+p.Cure)
		}
	}
	w.Text = strings.Join(append(lines, told(w.Causes, now, true)...), "\n")
	return w, nil
}

// clock shows a moment as short as it is clear.
func clock(t, now time.Time) string {
	t, now = t.Local(), now.Local()
	if t.YearDay() == now.YearDay() && t.Year() == now.Year() {
		return t.Format("15:04:05")
	}
	return t.Format("2006-01-02 15:04:05")
}

// process returns the one of that name, or the fault BAD_NAME.
func (o *operations) process(name string) (supervisor.Process, error) {
	p, err := o.sup.Process(process.ParseNamespec(name))
	if err != nil {
		err = rpc.NewFault(rpc.BadName, name)
	}
	return p, err
}

// lastCrash returns the report of the last run of a process if that has crashed, else nil.
func (o *operations) lastCrash(i *process.Info) *crash.Report {
	if i.Stop.IsZero() || i.PID != 0 && i.Restarts == 0 { // nor does it matter when somebody has started it since
		return nil
	}
	reports := o.crashes.Select(isName(i.Namespec().String()))
	if len(reports) == 0 || reports[0].When().Before(i.Stop.Truncate(time.Microsecond)) {
		return nil
	}
	return &reports[0]
}

// lastOutput returns the last lines of the run that ended, and a label for them. Until a process is RUNNING, it returns
// those of the present run if no run has crashed before.
func (o *operations) lastOutput(ctx context.Context, i *process.Info, last *crash.Report) (string, []string) {
	if i.PID != 0 && last != nil && crash.LastLine(last.Output) != "" {
		return "last output of the run before", last.Output
	}
	if i.State == process.Running {
		return "", nil
	}
	ctx, end := context.WithTimeout(ctx, wordsWait)
	defer end()
	lines, _ := o.sup.LastLines(ctx, i.Namespec()) // without an answer it is left out
	return "last output", lines
}
