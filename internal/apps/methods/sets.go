package methods

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rpc"
)

// SetRequest is a request to plan or apply a configuration set, which is a versioned group of configuration
// files.
type SetRequest struct {
	RolloutOptions
	Name string
	// Files maps file names to their content. It is nil for a rollback to a retained version.
	Files map[string][]byte
	// RollbackTo is the number of the retained version to roll back to. 0 selects the previous version.
	RollbackTo int
	// Plan is the ID of the plan that the user has reviewed, or "" if there is none.
	Plan string
	// Force lets prepare_once run although another one may still be running. Unlike RolloutOptions.ForcesMigration, it
	// passes no other check.
	Force bool
}

func setMethods(r Rollouts) []rpc.Method {
	params := append(param.Options(append(rolloutMembers(DefaultSoak),
		rpc.Param{Name: "set", Kind: rpc.String, Default: rollout.MainSet, Doc: "the name of the set"},
		rpc.Param{
			Name:    "back",
			Kind:    rpc.Int,
			Default: noRollback,
			Doc:     "roll back instead of sending files: the number of a stored set, or 0 for the previous set",
		},
		rpc.Param{Name: "force", Kind: rpc.Boolean, Doc: "run prepare_once although another one may still be running"},
		rpc.Param{
			Name: "plan",
			Kind: rpc.String,
			Doc:  "the ID of a plan; nothing is applied if another roll-out has happened since that plan",
		})...),
		rpc.Param{
			Name:     "files",
			Kind:     rpc.Struct,
			Optional: true,
			Secret:   true,
			Doc:      "the content of each file by its name, as a string or in base64",
		})
	return []rpc.Method{
		{
			Name:   "ops.plan_set",
			Doc:    "Validate a configuration set on all nodes and return what it would change, without changing anything.",
			Access: rpc.Admin,
			Params: params,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the steps of each node, the changes of rules, errors and warnings",
				Type: ops.SetPlan{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				q, err := parseSetRequest(a)
				if err != nil {
					return nil, err
				}
				return r.PlanSet(ctx, q)
			},
		},
		{
			Name:   "ops.apply",
			Doc:    "Start the roll-out of a configuration set. With back, cancel a running roll-out.",
			Access: rpc.Admin,
			Params: params,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the roll-out, for ops.rollout; its serial is 0 if all nodes have the set already",
				Type: ops.Rollout{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				q, err := parseSetRequest(a)
				if err != nil {
					return nil, err
				}
				return r.ApplySet(ctx, q)
			},
		},
		{
			Name:   "ops.fleet",
			Doc:    "List the configuration sets of each node, and the result of the last roll-out.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "nodes (one row for each node and set) and rollout (the last roll-out)",
				Type: ops.FleetStatus{},
			},
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) { return r.Fleet(ctx), nil },
		},
	}
}

// noRollback is the default of the option back. It means that the client requests no rollback.
const noRollback = -1

func parseSetRequest(a rpc.Args) (q SetRequest, err error) {
	q = SetRequest{
		Name:       param.Option[string](a, "set"),
		RollbackTo: param.Option[int](a, "back"),
		Plan:       param.Option[string](a, "plan"),
		Force:      param.Option[bool](a, "force"),
	}
	q.RolloutOptions, err = parseRolloutOptions(a, DefaultSoak)
	if err != nil {
		return q, err
	}
	if q.RollbackTo < 0 || len(a.Struct(1)) > 0 {
		q.Files = map[string][]byte{}
		for _, file := range a.Struct(1) {
			data, binary := file.Value.([]byte)
			text, plain := file.Value.(string)
			q.Files[file.Name] = append(data, text...)
			if !binary && !plain || q.RollbackTo >= 0 {
				return q, rpc.NewFault(rpc.IncorrectParameters, "give either the option back (to roll back) or "+
					"files, not both; the content of each file must be a string or base64")
			}
		}
		err = config.CheckNewSet(q.Files)
	}
	if err == nil {
		err = config.CheckName(q.Name)
	}
	if err != nil {
		return q, rpc.NewFault(rpc.IncorrectParameters, err.Error())
	}
	return q, nil
}
