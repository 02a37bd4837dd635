package methods

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

func releaseMethods(r Rollouts) []rpc.Method {
	back := rpc.Param{
		Name:    "back",
		Kind:    rpc.Int,
		Default: noRollback,
		Doc:     "required: the number of a stored version, or 0 for the previous version",
	}
	return []rpc.Method{
		{
			Name:   "ops.releases",
			Doc:    "List the versions that the nodes store and use, and the results of their last roll-outs.",
			Access: rpc.Read,
			Params: param.Options(rpc.Param{
				Name: "names",
				Kind: rpc.Array,
				Doc:  "names of [release:NAME] sections; by default, all",
			}),
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the versions (newest first), their roll-outs, and the differences between nodes",
				Type: ops.ReleaseStatus{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				var names []string
				for _, name := range param.Option[[]any](a, "names") {
					names = append(names, param.Text(name))
				}
				return r.Releases(ctx, names)
			},
		},
		{
			Name: "ops.deploy",
			Doc: "Start the roll-out of a stored version, or cancel a running roll-out. " +
				"To upload a new version, use PUT /ops/releases/NAME.",
			Access: rpc.Act,
			Params: append([]rpc.Param{{
				Name: "release",
				Kind: rpc.String,
				Doc:  "the name of a section [release:NAME]",
			}}, param.Options(append(rolloutMembers(0), back)...)...),
			Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out, for ops.rollout", Type: ops.Rollout{}},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				o, err := parseRolloutOptions(a[1:], 0)
				if err != nil {
					return nil, err
				}
				number := param.Option[int](a[1:], back.Name)
				if number < 0 {
					return nil, rpc.NewFault(rpc.IncorrectParameters,
						"the option back is required; to upload a new release, use PUT /ops/releases/NAME")
				}
				return r.RollBackRelease(ctx, a.String(0), number, o)
			},
		},
	}
}
