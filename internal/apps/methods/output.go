package methods

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

func rolloutOutputMethod(r Rollouts) rpc.Method {
	return rpc.Method{
		Name: "ops.rollout_output",
		Doc: "Wait as ops.rollout does, but also return when the commands of the version print more output. " +
			"Only callers who may deploy that version get the output.",
		Access: rpc.Read,
		Params: param.Options(
			rpc.Param{Name: "release", Kind: rpc.String, Doc: "the name of an app or of a [release:NAME] section"},
			rpc.Param{Name: "set", Kind: rpc.String, Doc: "the name of a set, in place of a release"},
			rpc.Param{
				Name: "serial",
				Kind: rpc.Int,
				Doc:  "the serial number of the roll-out; if omitted, the latest roll-out is returned immediately",
			},
			rpc.Param{Name: "seen", Kind: rpc.Int, Doc: "how many progress lines the client has already received"},
			rpc.Param{
				Name: "cursor",
				Kind: rpc.String,
				Doc:  "the cursor from the previous result; if omitted, all output is returned",
			},
		),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out, new output, and a cursor", Type: ops.RolloutOutput{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			subject, err := parseFollowedSubject(ctx, r, a)
			if err != nil {
				return nil, err
			}
			serial := param.Option[int](a, "serial")
			seen := param.Option[int](a, "seen")
			return r.FollowOutput(ctx, subject, serial, seen, param.Option[string](a, "cursor"))
		},
	}
}
