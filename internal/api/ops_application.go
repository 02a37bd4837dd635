package api

import (
	"cmp"
	"context"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

func (o *operations) startApplicationMethod() rpc.Method {
	return rpc.Method{
		Name: ops.StartApplicationMethod,
		Doc: "Start or restart a managed application, and say whether its start sequence has succeeded. " +
			"The operation needs the role operate.",
		Access: rpc.Read, // See ops.Traits.Delegates.
		Params: param.Options(
			rpc.Param{Name: "name", Kind: rpc.String, Doc: "name of the application"},
			rpc.Param{Name: "strategy", Kind: rpc.String, Doc: "the starting strategy, such as CONFIG"},
			rpc.Param{Name: "restart", Kind: rpc.Boolean, Doc: "stop the application first"}),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "whether all went well, or why not", Type: ops.ApplicationStart{}},
		Fn:     o.startApplication,
	}
}

func (o *operations) startApplication(ctx context.Context, a rpc.Args) (any, error) {
	// A REST client expects the status 403, whereas supervisorctl prints the refusal of Supvisors' method.
	if fault := rpc.Permit(ctx, rpc.Act); fault != nil && caller.From(ctx).API == caller.REST {
		return nil, fault
	}
	var request ops.ApplicationRequest
	if err := rpc.Assign(&request, a.Struct(0)); err != nil || request.Name == "" || request.Strategy == "" {
		return nil, rpc.NewFault(rpc.IncorrectParameters, "the options name and strategy are required")
	}
	runner := o.newRunner()
	var requests control.RequestLog
	call := requests.Wrap((&control.ElectionWaiter{}).Wrap(runner.Call))
	start, err := control.StartApplication(ctx, call, request, request.Strategy)
	if err != nil || ctx.Err() != nil { // After an upgrade of the daemon, the client completes the start.
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	for _, failure := range requests.FindUnsaved(ctx, runner.Call) {
		failure.Verb = ops.Start
		start.OK = false
		start.Problems = append(start.Problems, failure)
	}
	return start, nil
}
