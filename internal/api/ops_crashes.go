package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// maxReports is the maximum number of crash reports that a node returns for one call.
	maxReports = 500
	// A crash report includes the history records within crashContextTime before and after the crash, and at
	// most maxContextRecords on either side.
	crashContextTime  = time.Minute
	maxContextRecords = 25
)

func (o *operations) crashMethods() []rpc.Method {
	return []rpc.Method{
		o.withFormerNames(o.withNodesOption(rpc.Method{
			Name:   "ops.crashes",
			Doc:    "Return the crashes of processes, newest first: the last 10 of each.",
			Access: rpc.Read,
			Params: param.Options(namesMember),
			Result: rpc.Result{Kind: rpc.Array, Doc: "the crash reports", Type: []crash.Report(nil)},
			Fn:     func(ctx context.Context, a rpc.Args) (any, error) { return o.listCrashReports(ctx, a) },
		}, newestFirst)),
		{
			Name:   "ops.crash",
			Doc:    "Return one crash report of a process.",
			Access: rpc.Read,
			Params: []rpc.Param{nameParam, {
				Name:     "n",
				Kind:     rpc.Int,
				Optional: true,
				Default:  1,
				Doc:      "which crash to return: 1 is the latest, 2 the one before",
			}},
			Result: rpc.Result{Kind: rpc.Struct, Doc: "the crash report", Type: crash.Report{}},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return o.findCrashReport(ctx, a.String(0), a.Int(1))
			},
		},
	}
}

func (o *operations) listCrashReports(ctx context.Context, a rpc.Args) ([]crash.Report, error) {
	names, err := o.selectNames(a, func(name string) bool { return len(o.crashes.Select(isName(name))) > 0 })
	if err != nil {
		return nil, err
	}
	client := caller.From(ctx)
	found := o.crashes.SelectNewest(maxReports, func(name string) bool {
		return (len(names) == 0 || names.Has(name)) && client.MayAccess(name)
	})
	o.addCrashContext(ctx, found)
	return found, nil
}

// newestFirst sorts the merged crash reports of several nodes by descending time.
func newestFirst(list []rpc.Map, _ rpc.Args) []rpc.Map {
	slices.SortStableFunc(list, func(a, b rpc.Map) int { return strings.Compare(timeOf(b), timeOf(a)) })
	return list
}

func isName(name string) func(string) bool { return func(other string) bool { return other == name } }

// crashesOf returns this node's crash reports of a process, a replicated program or an app, newest first. For an
// unknown name it returns an error, together with the reports of a former process of that name.
func (o *operations) crashesOf(ctx context.Context, name string) ([]crash.Report, error) {
	client, ns := caller.From(ctx), process.ParseNamespec(name)
	view := o.scheduler.View()
	members := o.replicaPatterns(ns)
	switch app := process.ParseNamespec(ns.Group); {
	case view.NamesApp(name), ns.WholeGroup() && (len(view.ProgramsOf(ns.Group)) > 0 || o.catalog.Has(app)):
		members = pattern.ExpandGroup(ns.Group + ":*")
	case o.isFormerName(ctx, name, nil):
		members = formerPatterns(ns)
	}
	if members != nil {
		isWanted := func(name string) bool { return members.Has(name) && client.MayAccess(name) }
		return o.crashes.SelectNewest(maxReports, isWanted), nil
	}
	p, err := o.findProcess(name)
	if err == nil {
		name = p.Info.Namespec().String()
	}
	return o.crashes.Select(isName(name)), err
}

func (o *operations) findCrashReport(ctx context.Context, name string, n int) (crash.Report, error) {
	found, err := o.crashesOf(ctx, name)
	switch {
	case len(found) == 0 && err != nil:
		return crash.Report{}, err
	case n < 1:
		return crash.Report{}, rpc.NewFault(rpc.IncorrectParameters, "n must be at least 1")
	case n > len(found):
		return crash.Report{}, rpc.NewFault(rpc.NoFile, fmt.Sprintf("the requested crash report does not exist: %s "+
			"has %d crash reports", name, len(found)))
	}
	found = found[n-1 : n]
	o.addCrashContext(ctx, found)
	return found[0], nil
}

// addCrashContext adds the node name and the surrounding history records to each report. The records are looked
// up on request, so that they include events after the crash. reports must be sorted newest first.
func (o *operations) addCrashContext(ctx context.Context, reports []crash.Report) {
	if len(reports) == 0 {
		return
	}
	windows := make([]crashWindow, len(reports))
	for i := range reports {
		windows[i] = newCrashWindow(reports[i].When())
	}
	client := caller.From(ctx)
	q := history.Query{
		Since: reports[len(reports)-1].When().Add(-crashContextTime),
		Until: reports[0].When().Add(crashContextTime),
		Filter: func(r *history.Record) bool {
			return client.Programs == "" || r.Name != "" && client.MayAccess(r.Name)
		},
	}
	// The crashes may be days apart, so the loop streams the history instead of loading all records in between.
	for r := range o.history.Backward(q) {
		for i := range windows {
			windows[i].offer(&r)
		}
	}
	for i := range reports {
		reports[i].Node = o.history.Node()
		reports[i].Around = windows[i].records()
	}
}

// A crashWindow collects the history records nearest to a crash: up to maxContextRecords on either side, within
// crashContextTime.
type crashWindow struct {
	// The start of the window, the time of the crash and the end of the window are in history.TimeFormat.
	from, moment, to string
	// before and after hold the records on either side of the crash, newest first.
	before, after []*history.Record
}

func newCrashWindow(moment time.Time) crashWindow {
	return crashWindow{
		from:   history.FormatTime(moment.Add(-crashContextTime)),
		moment: history.FormatTime(moment),
		to:     history.FormatTime(moment.Add(crashContextTime)),
	}
}

// offer keeps a record if it belongs to the window. The records must be offered newest first.
func (w *crashWindow) offer(r *history.Record) {
	switch {
	case r.Time < w.from || r.Time >= w.to:
	case r.Time >= w.moment:
		w.after = append(w.after, r)
		if len(w.after) > maxContextRecords {
			w.after = slices.Delete(w.after, 0, 1)
		}
	case len(w.before) < maxContextRecords:
		w.before = append(w.before, r)
	}
}

// records returns the records of the window, oldest first.
func (w *crashWindow) records() []history.Record {
	records := make([]history.Record, 0, len(w.before)+len(w.after))
	for _, r := range slices.Concat(w.before, w.after) {
		records = append(records, *r)
	}
	slices.SortFunc(records, func(a, b history.Record) int { return a.ID - b.ID })
	return records
}

// findProcess returns the local process with the given name, or a BAD_NAME fault.
func (o *operations) findProcess(name string) (supervisor.Process, error) {
	p, err := o.sup.Process(process.ParseNamespec(name))
	if err != nil {
		err = rpc.NewFault(rpc.BadName, name)
	}
	return p, err
}
