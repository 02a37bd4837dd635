package api

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// PlanStep is what an update would do to one process.
type PlanStep struct {
	Node string `json:"Node" xmlrpc:"node"`
	Name string `json:"Name" xmlrpc:"name"` // of a process, or of another section in brackets
	// Action is add, change, restart or remove. It is reload for a section of the daemon, whose options apply
	// after a restart of the daemon.
	Action  string   `json:"Action" xmlrpc:"action"`
	Running bool     `json:"Running" xmlrpc:"running"` // it would be stopped
	Options []string `json:"Options" xmlrpc:"options"` // names of those that differ
	// StaysStopped is only set in the plan of a set: the process is stopped, and the roll-out does not start it.
	StaysStopped bool `json:"stays_stopped,omitempty" xmlrpc:"stays_stopped,omitempty"`
	// Values is only set in the plan of a set. It has lines such as "startsecs: 1 -> 5", in which secrets are masked.
	Values []string `json:"values,omitempty" xmlrpc:"values,omitempty"`
}

// PlanSteps returns the plan of a node as clients see it.
func PlanSteps(node string, planned []supervisor.Planned) []PlanStep {
	steps := make([]PlanStep, len(planned))
	for i, p := range planned {
		steps[i] = PlanStep{
			Node: node, Name: p.Namespec.String(), Action: string(p.Action), Running: p.Running, Options: p.Options,
		}
	}
	return steps
}

func (o *operations) planMethod() rpc.Method {
	return o.merged(rpc.Method{
		Name:   "ops.plan",
		Doc:    "Tell what an update would do, process by process, and do nothing.",
		Access: rpc.Read,
		Params: optionsParam(rpc.Param{
			Name: "file",
			Kind: rpc.String,
			Doc:  "absolute path of a configuration file in place of the daemon's own; for admins",
		},
			rpc.Param{
				Name: "loaded",
				Kind: rpc.Boolean,
				Doc:  "of the configuration as the daemon has read it last, without another reading",
			}),
		Result: rpc.Result{
			Kind: rpc.Array,
			Doc:  "the processes that an update would touch, in its order",
			Type: []PlanStep(nil),
		},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			if member[bool](a, "loaded") {
				return o.plan(ctx, o.sup.Loaded())
			}
			return o.planOf(ctx, member[string](a, "file"))
		},
	},
		func(list []rpc.Map, _ rpc.Args) []rpc.Map { return list })
}

func (o *operations) planOf(ctx context.Context, file string) ([]PlanStep, error) {
	if file != "" {
		if fault := rpc.Permit(ctx, rpc.Admin); fault != nil { // who may not see files of the host must not see what is wrong with them
			return nil, fault
		}
		if !filepath.IsAbs(file) {
			return nil, rpc.NewFault(rpc.IncorrectParameters, "file is not an absolute path")
		}
	}
	cfg, err := o.read(file)
	if err != nil {
		return nil, unreadable(ctx, err)
	}
	return o.plan(ctx, cfg)
}

func (o *operations) plan(ctx context.Context, cfg *config.Config) ([]PlanStep, error) {
	planned, err := o.sup.Plan(cfg)
	if err != nil {
		return nil, unreadable(ctx, err)
	}
	steps := PlanSteps(o.history.Node(), planned)
	if o.running != nil {
		for _, p := range config.Waiting(o.running, cfg) {
			name := "[" + p.Section + "]"
			if len(steps) == 0 || steps[len(steps)-1].Name != name {
				steps = append(steps, PlanStep{Node: o.history.Node(), Name: name, Action: reloadAction})
			}
			last := &steps[len(steps)-1]
			last.Options = append(last.Options, p.Key)
		}
	}
	return steps, nil
}

// reloadAction is what makes options hold that an update does not apply.
const reloadAction = "reload"

// unreadable has the fault tell all that is wrong.
func unreadable(ctx context.Context, err error) error {
	if wrong, ok := errors.AsType[*config.Error](err); ok {
		return configFault(ctx, wrong, (*config.Error).Error)
	}
	return err
}
