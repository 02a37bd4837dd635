package dashboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// action describes an operation that a job can run, and what its request must contain.
type action struct {
	needsTarget, needsNode, needsCluster bool
	run                                  func(d *Dashboard, ctx context.Context, r task) error
	// predict computes the Forecast. It is nil for actions that start and stop nothing.
	predict func(scenario) Forecast
	// isAsync is set if the RPC call returns as soon as the operation has started.
	isAsync bool
	// needsAdmin is set if the action changes the daemon or the cluster.
	needsAdmin bool
	// subject says what the action changes for good. isStart is set if it leaves running processes alone.
	subject subject
	isStart bool
	// schedule says what the action does to the schedules of the jobs in its subject.
	schedule scheduleEffect
	// cancel names the action that cancels this one while it runs, if any. See Job.Cancel.
	cancel string
}

func (a action) access() rpc.Access {
	if a.needsAdmin {
		return rpc.Admin
	}
	return rpc.Act
}

// task is a job request together with its expected effects.
type task struct {
	JobRequest
	Forecast
	// messages maps a namespec to the reason why that process could not start. The key "" holds the result text
	// of the whole job.
	messages map[string]string
}

// The start of a job runs it, and its stop pauses it. These two actions therefore have two names each.
var (
	startAction = action{
		needsTarget: true,
		run:         (*Dashboard).start,
		predict:     scenario.startOne,
		subject:     oneProcess,
		isStart:     true,
		schedule:    resumesSchedule,
		cancel:      "stop",
	}
	stopAction = action{
		needsTarget: true,
		run:         (*Dashboard).stop,
		predict:     scenario.stopOne,
		subject:     oneProcess,
		schedule:    pausesSchedule,
	}
)

// actions maps the action name in a JobRequest to its implementation.
var actions = map[string]action{
	"start": startAction,
	"stop":  stopAction,
	"restart": {
		needsTarget: true,
		run:         (*Dashboard).restart,
		predict:     scenario.restartOne,
		subject:     oneProcess,
		schedule:    resumesSchedule,
	},
	"run":   startAction,
	"pause": stopAction,
	"resume": {
		needsTarget: true,
		run:         (*Dashboard).resume,
		subject:     oneProcess,
		schedule:    resumesSchedule,
	},
	"signal": {
		needsTarget: true,
		run: func(d *Dashboard, ctx context.Context, r task) error {
			return d.callOnNodes(ctx, d.targetNodes(r.JobRequest, true), "supervisor.signalProcess", r.Target, r.Signal)
		},
	},
	"clear": {
		needsTarget: true,
		run: func(d *Dashboard, ctx context.Context, r task) error {
			return d.callOnNodes(ctx, d.targetNodes(r.JobRequest, false), "supervisor.clearProcessLogs", r.Target)
		},
	},
	"start_application": {
		needsTarget: true,
		run:         (*Dashboard).startApplication,
		predict:     scenario.startApplication,
		subject:     wholeApplication,
		isStart:     true,
		cancel:      "stop",
	},
	"stop_application": {
		needsTarget: true,
		run:         (*Dashboard).stopApplication,
		predict:     scenario.stopApplication,
		subject:     wholeApplication,
		schedule:    pausesSchedule,
	},
	"restart_application": {
		needsTarget: true,
		run:         (*Dashboard).restartApplication,
		predict:     scenario.restartApplication,
		subject:     wholeApplication,
		schedule:    keepsSchedule,
	},
	"start_group": {
		needsTarget: true,
		run:         (*Dashboard).startGroup,
		predict:     scenario.startGroup,
		subject:     groupOfNode,
		isStart:     true,
		cancel:      "stop",
	},
	"stop_group": {
		needsTarget: true,
		run:         (*Dashboard).stopGroup,
		predict:     scenario.stopGroup,
		subject:     groupOfNode,
		schedule:    pausesSchedule,
	},
	"restart_group": {
		needsTarget: true,
		run:         (*Dashboard).restartGroup,
		predict:     scenario.restartGroup,
		subject:     groupOfNode,
	},
	"start_all": {run: (*Dashboard).startNode, predict: scenario.startNode, subject: allOfNode, cancel: "stop"},
	"stop_all":  {run: (*Dashboard).stopNode, predict: scenario.stopNode, subject: allOfNode, schedule: pausesSchedule},
	"restart_node": {
		needsAdmin: true,
		run:        methodAction("supervisor.restart"),
		predict:    scenario.stopNode,
		isAsync:    true,
	},
	"shutdown_node": {
		needsAdmin: true,
		run:        methodAction("supervisor.shutdown"),
		predict:    scenario.stopNode,
		isAsync:    true,
	},
	"drain":   {needsAdmin: true, needsNode: true, needsCluster: true, run: (*Dashboard).drain, cancel: "undrain"},
	"undrain": {needsAdmin: true, needsNode: true, needsCluster: true, run: (*Dashboard).undrain},
	"update":  {needsAdmin: true, run: (*Dashboard).update},
	"enable":  {needsTarget: true, needsCluster: true, run: programAction("supvisors.enable"), subject: oneProgram},
	"disable": {
		needsTarget:  true,
		needsCluster: true,
		run:          programAction("supvisors.disable"),
		predict:      scenario.disable,
		subject:      oneProgram,
	},
	"conciliate": {
		needsCluster: true,
		run:          (*Dashboard).conciliate,
		predict:      scenario.conciliate,
		isAsync:      true,
	},
	"keep": {
		needsTarget:  true,
		needsNode:    true,
		needsCluster: true,
		predict:      scenario.keepOne,
		run: func(d *Dashboard, ctx context.Context, r task) error {
			return d.stopPlaces(ctx, r.Stops)
		},
	},
	"stop_copy": {
		needsTarget: true,
		needsNode:   true,
		predict:     scenario.stopOne,
		run:         (*Dashboard).stop,
		subject:     oneProcess,
	},
	"restart_sequence": {
		needsCluster: true,
		predict:      scenario.startCluster,
		run: func(d *Dashboard, ctx context.Context, _ task) error {
			return d.callChecked(ctx, "", "supvisors.restart_sequence", true)
		},
	},
	"restart_cluster": {
		needsAdmin:   true,
		needsCluster: true,
		run:          methodAction("supvisors.restart"),
		predict:      scenario.stopCluster,
		isAsync:      true,
	},
	"shutdown_cluster": {
		needsAdmin:   true,
		needsCluster: true,
		run:          methodAction("supvisors.shutdown"),
		predict:      scenario.stopCluster,
		isAsync:      true,
	},
	"end_sync": {
		needsAdmin:   true,
		needsCluster: true,
		run: func(d *Dashboard, ctx context.Context, r task) error {
			return d.callChecked(ctx, "", "supvisors.end_sync", r.Node)
		},
	},
}

// start starts a process. The placement rules choose the node unless the request names a node, in which case
// the supervisor of that node starts the process directly.
func (d *Dashboard) start(ctx context.Context, r task) error {
	switch {
	case d.fixed.Clustered && r.Node == "":
		return d.callChecked(ctx, "", "supvisors.start_process", d.strategy(r.JobRequest), r.Target, r.Args, true)
	case d.fixed.Clustered && r.Args != "":
		return d.callChecked(ctx, r.Node, "supvisors.start_args", r.Target, r.Args, true)
	case r.Starts[0].Why != "": // The user has confirmed a second copy, which package control would refuse.
		return d.startOnNode(ctx, r.Node, r.Target)
	}
	return d.operate(ctx, ops.Start, control.Literal(r.Target), r.Node)
}

func (d *Dashboard) stop(ctx context.Context, r task) error {
	if d.fixed.Clustered && r.Node == "" {
		return d.callChecked(ctx, "", "supvisors.stop_process", r.Target, true)
	}
	return d.operate(ctx, ops.Stop, control.Literal(r.Target), r.Node)
}

// resume resumes the schedule of a job without running it.
func (d *Dashboard) resume(ctx context.Context, r task) error {
	r.messages[""] = "the schedule of " + r.Target + " is active"
	if program, _ := d.replicasOf(d.current()).FindReplicas(process.ParseNamespec(r.Target)); program != nil {
		if !program.Options.IsJob {
			return fmt.Errorf("%s is no job", r.Target)
		}
		// As in the shell's start of a group, the job is selected, but not named.
		o := d.newOperation(control.Literal(r.Target))
		if r.Node != "" && program.Options.IsOnAllNodes {
			o = d.newOperation(control.Literal(r.Target), r.Node)
		}
		o.request.Typed = []string{program.Name.Group + ":*"}
		return o.run(ctx, ops.Start)
	}
	_, err := d.call(ctx, r.Node, "ops.resumeJob", r.Target, r.Node == "")
	return err
}

// restart restarts a process on its current nodes, unless the Forecast leaves the choice of node to the rules.
func (d *Dashboard) restart(ctx context.Context, r task) error {
	if r.turns.names != nil {
		return d.restartInTurn(ctx, r)
	}
	name, first := control.Literal(r.Target), r.Starts[0]
	program, _ := d.current().FindReplicas(process.ParseNamespec(r.Target))
	switch {
	case first.Node == "" && program != nil && r.Args == "":
		return d.operate(ctx, ops.Restart, name)
	case first.Node == "":
		return d.callChecked(ctx, "", "supvisors.restart_process", d.strategy(r.JobRequest), r.Target, r.Args, true)
	case len(r.Stops) == 0:
		return d.start(ctx, r)
	case r.Args != "" && program != nil: // The start explains that a replica takes no extra arguments.
		return d.start(ctx, r)
	}
	// If a process has conflicting copies, the Forecast keeps only the first copy.
	if err := d.stopPlaces(ctx, r.Stops[len(r.Starts):]); err != nil {
		return err
	}
	var nodes []string
	for _, p := range r.Starts {
		nodes = append(nodes, p.Node)
	}
	o := d.newOperation(name, nodes...)
	if d.fixed.Clustered {
		o.runner.ExtraArgs = r.Args
	}
	return o.run(ctx, ops.Restart)
}

// targetNodes returns the nodes that a request about a process applies to. If the request names no node, these
// are the running nodes that have the process configured or, if up is set, that run it.
func (d *Dashboard) targetNodes(r JobRequest, up bool) (nodes []string) {
	if r.Node != "" {
		return []string{r.Node}
	}
	p := d.current().Process(process.ParseNamespec(r.Target))
	if p == nil {
		// Call the local node, which responds with the error for an unknown process.
		return []string{""}
	}
	for _, at := range p.Infos {
		if n := d.current().Instance(at.Identifier); (!up || slices.Contains(p.Running, at.Identifier)) && n != nil &&
			n.State == cluster.InstanceRunning {
			nodes = append(nodes, at.Identifier)
		}
	}
	if len(nodes) == 0 {
		return []string{""}
	}
	return nodes
}

// callOnNodes calls an RPC method on each node in turn and joins the errors.
func (d *Dashboard) callOnNodes(ctx context.Context, nodes []string, method string, args ...any) error {
	var failures []error
	for _, n := range nodes {
		failures = append(failures, d.callChecked(ctx, n, method, args...))
	}
	return errors.Join(failures...)
}

func methodAction(method string) func(*Dashboard, context.Context, task) error {
	return func(d *Dashboard, ctx context.Context, r task) error { return d.callChecked(ctx, r.Node, method) }
}

// programAction returns an action that calls method for the target program, either on the requested node or on
// all running nodes.
func programAction(method string) func(*Dashboard, context.Context, task) error {
	return func(d *Dashboard, ctx context.Context, r task) error {
		nodes := []string{r.Node}
		if r.Node == "" {
			nodes = nil
			for _, n := range d.current().Instances {
				if n.State == cluster.InstanceRunning {
					nodes = append(nodes, n.Identifier)
				}
			}
		}
		return d.callOnNodes(ctx, nodes, method, r.Target, true)
	}
}

// resultsError combines the failed entries of a multi-process RPC result into one error. It returns nil if all
// succeeded.
func resultsError(value any) error {
	var results []struct {
		Name        string `xmlrpc:"name"`
		Status      int    `xmlrpc:"status"`
		Description string `xmlrpc:"description"`
	}
	if err := rpc.Assign(&results, value); err != nil {
		return err
	}
	var failed []string
	for _, r := range results {
		if r.Status != rpc.Success {
			failed = append(failed, r.Name+": "+r.Description)
		}
	}
	if len(failed) > 0 {
		return errors.New(strings.Join(failed, "; "))
	}
	return nil
}

// conciliate resolves conflicts with the requested strategy: all conflicts, or only that of the target process.
func (d *Dashboard) conciliate(ctx context.Context, r task) error {
	if r.Target == "" {
		return d.callChecked(ctx, "", "supvisors.conciliate", r.Strategy)
	}
	switch strategy, _ := rules.ParseConciliationStrategy(r.Strategy); strategy {
	case rules.ConciliationStop:
		return d.callChecked(ctx, "", "supvisors.stop_process", r.Target, true)
	case rules.ConciliationRestart:
		return d.callChecked(ctx, "", "supvisors.restart_process", d.strategyOf(process.ParseNamespec(r.Target).Group),
			r.Target, "", true)
	case rules.Senicide, rules.Infanticide:
		if len(r.Stops) == 0 {
			return fmt.Errorf("%s is not in conflict", r.Target)
		}
		return d.stopPlaces(ctx, r.Stops)
	}
	return fmt.Errorf("the strategy %s can only be applied to all conflicts at once", r.Strategy)
}

// rereadConfig makes a node reread its configuration and returns the groups that differ from the running ones.
// It does not apply the changes.
func (d *Dashboard) rereadConfig(ctx context.Context, node string) (added, changed, removed []string, err error) {
	value, err := d.call(ctx, node, "supervisor.reloadConfig")
	if err != nil {
		return nil, nil, nil, err
	}
	var answer [][][]string
	if err := rpc.Assign(&answer, value); err != nil || len(answer) != 1 || len(answer[0]) != 3 {
		return nil, nil, nil, errors.New("unexpected response from reloadConfig")
	}
	return answer[0][0], answer[0][1], answer[0][2], nil
}

// forecastUpdate predicts which processes a configuration update would stop.
func (d *Dashboard) forecastUpdate(ctx context.Context, v *cluster.View, r JobRequest) (f Forecast, err error) {
	_, changed, removed, err := d.rereadConfig(ctx, r.Node)
	if err != nil {
		return f, err
	}
	value, err := d.call(ctx, r.Node, "ops.getStaleProcesses")
	var stale []string
	if err == nil {
		err = rpc.Assign(&stale, value)
	}
	for _, list := range []struct {
		groups []string
		why    string
	}{
		{groups: removed, why: "it is not configured any more"},
		{groups: changed, why: "its configuration has changed, so it is replaced"},
	} {
		for _, name := range list.groups {
			if app := v.Application(name); app != nil {
				for _, p := range runningPlacements(app.Processes, cmp.Or(r.Node, v.Self.Identifier)) {
					p.Why = list.why
					if slices.Contains(stale, process.ParseNamespec(p.Process).String()) {
						f.Stops = append(f.Stops, p)
					}
				}
			}
		}
	}
	return f, err
}

// update rereads the configuration of a node and applies the changes.
func (d *Dashboard) update(ctx context.Context, r task) error {
	added, changed, removed, err := d.rereadConfig(ctx, r.Node)
	if err != nil {
		return err
	}
	for _, name := range slices.Concat(removed, changed, added) {
		if _, err := d.call(ctx, r.Node, "ops.updateGroup", name); err != nil {
			return err
		}
	}
	var parts []string
	for _, list := range []struct {
		word   string
		groups []string
	}{{word: "added ", groups: added}, {word: "changed ", groups: changed}, {word: "removed ", groups: removed}} {
		if len(list.groups) > 0 {
			parts = append(parts, list.word+strings.Join(list.groups, ", "))
		}
	}
	r.messages[""] = cmp.Or(strings.Join(parts, "; "), "the configuration has not changed")
	return nil
}
