package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// appVerbs has the methods of Supervisor and Supvisors that take the bare name of an app in place of a process.
var appVerbs = map[string]ops.Verb{
	"supervisor.startProcess":   ops.Start,
	"supervisor.stopProcess":    ops.Stop,
	"supvisors.start_process":   ops.Start,
	"supvisors.stop_process":    ops.Stop,
	"supvisors.restart_process": ops.Restart,
}

// withAppOperation wraps the handler of a method, so that a call with the bare name of an app becomes an operation.
// Such a call always waits, because only the steps of the operation can tell whether the caller is permitted.
func withAppOperation(o *operations, m rpc.Method, next handlerFunc) handlerFunc {
	verb, takesApps := appVerbs[m.Name]
	if !takesApps {
		return next
	}
	runner := o.newRunner()
	return func(ctx context.Context, a rpc.Args) (any, error) {
		name, view := cmp.Or(stringArg(&m, a, "name"), stringArg(&m, a, param.Namespec.Name)), o.scheduler.View()
		isApp := view.NamesApp(name) && len(listReplicatedPrograms(view, caller.From(ctx), []string{name})) > 0
		if !isApp || name == "all" || stringArg(&m, a, param.ExtraArgs.Name) != "" {
			return next(ctx, a)
		}
		report, err := runner.Complete(ctx, verb, ops.Request{Names: []string{name + ":*"}, Typed: []string{name}})
		if err := cmp.Or(err, report.Err(), appFault(verb, name, report.Events)); err != nil {
			return nil, err
		}
		return true, nil
	}
}

// appFault returns the fault with which a method for one process reports the events of an operation, or nil.
func appFault(verb ops.Verb, name string, events []ops.Event) error {
	switch i := slices.IndexFunc(events, ops.Event.IsFailure); {
	case i >= 0 && events[i].Status == ops.StatusIncomplete:
		return rpc.NewFault(rpc.Failed, events[i].Name+": "+events[i].Text)
	case i >= 0:
		return events[i].Fault()
	case slices.ContainsFunc(events, func(e ops.Event) bool { return e.Kind != ops.EventAdvice }):
		return nil
	case verb == ops.Start:
		return rpc.NewFault(rpc.AlreadyStarted, name)
	}
	return rpc.NewFault(rpc.NotRunning, name)
}
