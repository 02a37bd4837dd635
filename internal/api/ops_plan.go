package api

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// PlanSteps converts the update plan of a node to the form that RPC clients receive.
func PlanSteps(node string, planned []supervisor.Planned) []ops.PlanStep {
	steps := make([]ops.PlanStep, len(planned))
	for i, p := range planned {
		steps[i] = ops.PlanStep{
			Node: node, Name: p.Namespec.String(), Action: string(p.Action), Running: p.Running, Options: p.Options,
		}
	}
	return steps
}

func (o *operations) planMethod() rpc.Method {
	return o.withNodesOption(rpc.Method{
		Name:   "ops.plan",
		Doc:    "Return what an update would do to each process, without changing anything.",
		Access: rpc.Read,
		Params: param.Options(rpc.Param{
			Name: "file",
			Kind: rpc.String,
			Doc:  "the absolute path of a configuration file to use instead of the daemon's own; admins only",
		},
			rpc.Param{
				Name: "loaded",
				Kind: rpc.Boolean,
				Doc:  "use the most recently read configuration instead of reading the files again",
			}),
		Result: rpc.Result{
			Kind: rpc.Array,
			Doc:  "the processes that an update would affect, in the order of the update",
			Type: []ops.PlanStep(nil),
		},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			if param.Option[bool](a, "loaded") {
				return o.plan(ctx, o.sup.Loaded())
			}
			return o.planFromFile(ctx, param.Option[string](a, "file"))
		},
	},
		func(list []rpc.Map, _ rpc.Args) []rpc.Map { return list })
}

func (o *operations) planFromFile(ctx context.Context, file string) ([]ops.PlanStep, error) {
	if file != "" {
		// Only admins may name a file, because parse errors could reveal the content of any file on the host.
		if fault := rpc.Permit(ctx, rpc.Admin); fault != nil {
			return nil, fault
		}
		if !filepath.IsAbs(file) {
			return nil, rpc.NewFault(rpc.IncorrectParameters, "file is not an absolute path")
		}
	}
	cfg, err := o.readConfig(file)
	if err != nil {
		return nil, detailedConfigFault(ctx, err)
	}
	return o.plan(ctx, cfg)
}

func (o *operations) plan(ctx context.Context, cfg *config.Config) ([]ops.PlanStep, error) {
	planned, err := o.sup.Plan(cfg)
	if err != nil {
		return nil, detailedConfigFault(ctx, err)
	}
	steps := append(PlanSteps(o.history.Node(), planned), o.planIngress(cfg.Ingress)...)
	for _, p := range config.PendingRestart(o.running, cfg) {
		name := "[" + p.Section + "]"
		if len(steps) == 0 || steps[len(steps)-1].Name != name {
			steps = append(steps, ops.PlanStep{Node: o.history.Node(), Name: name, Action: reloadAction})
		}
		last := &steps[len(steps)-1]
		last.Options = append(last.Options, p.Key)
	}
	return steps, nil
}

// planIngress returns a step if an [ingress] section differs from the one in force.
func (o *operations) planIngress(next config.Ingress) []ops.PlanStep {
	applied, obstacle := o.appliedIngress()
	changed := applied.ChangedOptions(next)
	if len(changed) == 0 {
		return nil
	}
	step := ops.PlanStep{
		Node: o.history.Node(), Name: "[ingress]", Action: string(supervisor.ChangeAction), Options: changed,
	}
	if len(next.ChangedOptions(o.sup.Loaded().Ingress)) == 0 {
		step.Problem = cmp.Or(obstacle, "the new ingress has not started yet")
	}
	return []ops.PlanStep{step}
}

// reloadAction is the PlanStep action for options that an update does not apply, and that take effect only
// after a reload.
const reloadAction = "reload"

// detailedConfigFault converts a configuration error to a fault that lists all problems. It returns other
// errors unchanged.
func detailedConfigFault(ctx context.Context, err error) error {
	if invalid, ok := errors.AsType[*config.Error](err); ok {
		return faults.FromConfig(ctx, invalid, (*config.Error).Error)
	}
	return err
}
