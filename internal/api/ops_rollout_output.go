package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/rpc"
)

// RolloutOutput is the result of ops.rollout_output.
type RolloutOutput struct {
	Rollout Rollout      `xmlrpc:"rollout"`
	Output  []OutputLine `xmlrpc:"output"` // what is new since the cursor of the request
	Cursor  string       `xmlrpc:"cursor"` // for the next request
}

// OutputLine is a line that prepare or prepare_once has written on a node.
type OutputLine struct {
	Node string `xmlrpc:"node"`
	Text string `xmlrpc:"text"`
}

func rolloutOutputMethod(r Rollouts) rpc.Method {
	return rpc.Method{
		Name: "ops.rollout_output",
		Doc: "Wait like ops.rollout for a release, or until its commands have written more. " +
			"Only callers who may deploy the release get the output.",
		Access: rpc.Read,
		Params: optionsParam(
			rpc.Param{Name: "release", Kind: rpc.String, Doc: "the name of the release"},
			rpc.Param{Name: "serial", Kind: rpc.Int, Doc: "of the roll-out; without it, the latest one comes at once"},
			rpc.Param{Name: "seen", Kind: rpc.Int, Doc: "how many lines of the roll-out the client has"},
			rpc.Param{Name: "cursor", Kind: rpc.String, Doc: "of the last result; without it, all output comes"},
		),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out, new output, and a cursor", Type: RolloutOutput{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			name := member[string](a, "release")
			if caller.From(ctx).Programs != "" {
				if name == "" {
					return nil, notHis("release without a name")
				}
				if _, err := r.Releases(ctx, []string{name}); err != nil {
					return nil, err
				}
			}
			serial := member[int](a, "serial")
			seen := member[int](a, "seen")
			return r.FollowOutput(ctx, name, serial, seen, member[string](a, "cursor"))
		},
	}
}
