package methods

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

func deployMethods(r Rollouts) []rpc.Method {
	number := rpc.Param{
		Name: "number",
		Kind: rpc.Int,
		Doc:  "the number of a stored version; by default, the previous good version",
	}
	force := rpc.Param{
		Name: "force",
		Kind: rpc.Boolean,
		Doc:  "activate the version even if it fails, and ignore max_unavailable; this can stop all replicas",
	}
	result := rpc.Result{Kind: rpc.Struct, Doc: "the roll-out, for ops.rollout", Type: ops.Rollout{}}
	return []rpc.Method{
		{
			Name: "ops.rollback",
			Doc: "Start a rollback to an earlier version, or cancel a running deploy. " +
				"If the earlier version fails, the nodes return to the version in use.",
			Access: rpc.Act,
			Params: append([]rpc.Param{{Name: "app", Kind: rpc.String, Doc: "the name of an app or of a [release:NAME] section"}},
				param.Options(append(rolloutMembers(0), number, force)...)...),
			Result: result,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				o, err := parseRolloutOptions(a[1:], 0)
				if err != nil {
					return nil, err
				}
				version := param.Option[int](a[1:], number.Name)
				if version < 0 {
					return nil, rpc.NewFault(rpc.IncorrectParameters, "the version number cannot be negative")
				}
				o.IsForced = param.Option[bool](a[1:], force.Name)
				return r.RollBack(ctx, a.String(0), version, o)
			},
		},
		{
			Name: "ops.undeploy",
			Doc: "Start to undeploy an app: stop it, and remove its versions, replica counts, " +
				"recorded stops and secrets on all nodes.",
			Access: rpc.Admin,
			Params: []rpc.Param{{Name: "app", Kind: rpc.String, Doc: "the name of the app"}},
			Result: result,
			Fn:     func(ctx context.Context, a rpc.Args) (any, error) { return r.Undeploy(ctx, a.String(0)) },
		},
	}
}
