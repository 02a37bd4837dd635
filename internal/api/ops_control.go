package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// maxControlNames limits the names of one operation, whose events stay in memory until it ends.
	maxControlNames = 20000
	// minOperationID is the length of the shortest ID. Whoever knows an ID can read the events of its operation.
	minOperationID = 26
	// progressTimeout is how long ops.progress waits for an event.
	progressTimeout = 5 * time.Second
)

// NewRunner returns the daemon's runner of starts, stops and restarts. view returns the current view of the node's
// scheduler. call makes one RPC call, on this node if nick is empty. If sup is nil, the runner ignores dependencies.
func NewRunner(
	sup *supervisor.Supervisor, view func() *cluster.View,
	call func(ctx context.Context, nick, method string, args []any) (any, error),
) control.Runner {
	runner := control.Runner{
		BeginRestart: BeginRestart,
		Call: func(ctx context.Context, nick, method string, out any, args ...any) error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			params, err := node.NormalizeValue(args)
			if err != nil {
				return err
			}
			value, err := call(ctx, nick, method, params.([]any))
			if err != nil || out == nil {
				return err
			}
			value, err = node.NormalizeValue(value)
			if err != nil {
				return err
			}
			return rpc.Assign(out, value)
		},
	}
	if sup != nil {
		runner.FindWaitingStart = sup.FindWaitingStart
		runner.ListUses = func() ([]dependency.Use, string) { return listUses(sup, view()) }
	}
	return runner
}

// listUses implements control.Runner.ListUses. A single node asks its process manager, because the view of a standalone
// daemon has only the replicas.
func listUses(sup *supervisor.Supervisor, v *cluster.View) (uses []dependency.Use, server string) {
	if v != nil && v.Self != nil {
		server = v.Self.Nick
		if len(v.Instances) > 1 {
			return v.ListUses(), server
		}
	}
	var specs []*process.Spec
	var runs []dependency.Run
	for _, p := range sup.Processes() {
		if p.Info.PID != 0 {
			specs = append(specs, p.Spec)
			runs = append(runs, dependency.Run{Node: server, Process: p.Spec.Namespec(), PID: p.Info.PID})
		}
	}
	graph := dependency.New(specs)
	for i, run := range runs {
		for _, e := range graph.Dependencies(i) {
			uses = append(uses, dependency.Use{Dependent: run, Dependency: runs[e.To]})
		}
	}
	return uses, server
}

// newRunner returns a runner that calls the methods of this daemon.
func (o *operations) newRunner() control.Runner {
	return NewRunner(o.sup, func() *cluster.View { return o.scheduler.View() }, (&controlService{daemon: o}).call)
}

// BeginRestart returns the context for the RPC calls of one restart. See supervisor.ForRestart.
func BeginRestart(ctx context.Context) (_ context.Context, done func()) {
	cmd, done := supervisor.ForRestart(ctx, carrier.Command(ctx))
	return carrier.With(ctx, cmd), done
}

// controlService has the RPC methods of package control.
type controlService struct {
	daemon   *operations
	progress control.Progress
}

func controlMethods(o *operations) []rpc.Method {
	s := &controlService{daemon: o}
	return []rpc.Method{
		s.method(ops.Start, "Start processes as supervisorctl does."),
		s.method(ops.Stop, "Stop processes wherever they run, as supervisorctl does."),
		s.method(ops.Restart, "Restart processes wherever they run. A program or an app restarts replica by replica.",
			rpc.Param{Name: "rolling", Kind: rpc.Boolean, Doc: "one process at a time, until the first failure"},
			param.Soak, param.ForceSpare),
		{
			Name:   ops.ProgressMethod,
			Doc:    "Wait briefly for the next events of a start, stop or restart that is still running.",
			Access: rpc.Read,
			Params: param.Options(operationIDMember,
				rpc.Param{Name: "seen", Kind: rpc.Int, Doc: "the number of events to skip"}),
			Result: rpc.Result{Kind: rpc.Array, Doc: "the events", Type: []ops.Event(nil)},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				ctx, cancel := context.WithTimeout(ctx, progressTimeout)
				defer cancel()
				return s.progress.Await(ctx, param.Option[string](a, "id"), param.Option[int](a, "seen")), nil
			},
		},
	}
}

var operationIDMember = rpc.Param{Name: "id", Kind: rpc.String, Doc: "a random text that identifies the operation"}

func (s *controlService) method(verb ops.Verb, doc string, more ...rpc.Param) rpc.Method {
	return rpc.Method{
		Name:   verb.Method(),
		Doc:    doc + " The operation needs the role operate, and continues if the client disconnects.",
		Access: rpc.Read, // See ops.Traits.Delegates.
		Params: param.Options(append([]rpc.Param{
			{Name: "names", Kind: rpc.Array, Doc: "processes, programs, apps, patterns, group:* or all"},
			{Name: "typed", Kind: rpc.Array, Doc: "the user's own words, if names was derived from them"},
			nodesMember,
			{Name: "here", Kind: rpc.Boolean, Doc: "act only on this node, and do not expand patterns"},
			{Name: "place", Kind: rpc.Boolean, Doc: "let the Master place a managed process that runs nowhere"},
			{Name: "any_server", Kind: rpc.Boolean, Doc: "with place, always name the node of a managed process"},
			operationIDMember,
		}, more...)...),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "whether all went well, and the result of each step", Type: ops.Report{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			// A REST client expects the status 403, whereas supervisorctl prints a refusal for each process.
			if fault := rpc.Permit(ctx, rpc.Act); fault != nil && caller.From(ctx).API == caller.REST {
				return nil, fault
			}
			request, err := s.parseRequest(a)
			if err != nil {
				return nil, err
			}
			runner := s.daemon.newRunner()
			runner.FailsIfUnsaved = true
			if request.ID != "" {
				var end func()
				runner.Observe, end = s.progress.Track(request.ID)
				defer end()
			}
			if verb == ops.Stop && rpc.Permit(ctx, rpc.Act) == nil {
				s.announceSpreadStops(request)
			}
			return runner.Complete(ctx, verb, request)
		},
	}
}

// announceSpreadStops notifies the cluster of each "group:*" that is stopped on all nodes, because such a stop may be the
// beginning of an update.
func (s *controlService) announceSpreadStops(r ops.Request) {
	if r.IsLocal || len(r.Nodes) > 0 {
		return
	}
	for _, word := range r.Names {
		wasTyped := len(r.Typed) == 0 || slices.Contains(r.Typed, word)
		if group, isGroup := strings.CutSuffix(word, ":*"); isGroup && wasTyped {
			s.daemon.sup.AnnounceSpreadStop(group)
		}
	}
}

func (s *controlService) parseRequest(a rpc.Args) (r ops.Request, err error) {
	if err := rpc.Assign(&r, a.Struct(0)); err != nil {
		return r, rpc.NewFault(rpc.IncorrectParameters, err.Error())
	}
	switch {
	case len(r.Names) == 0:
		return r, rpc.NewFault(rpc.IncorrectParameters, "the option names is required: give a list of processes, "+
			"such as shop:web")
	case max(len(r.Names), len(r.Typed)) > maxControlNames:
		return r, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("the request has more than %d "+
			"names; use a pattern", maxControlNames))
	case r.ID != "" && len(r.ID) < minOperationID:
		return r, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("the operation's id needs at least %d "+
			"random characters", minOperationID))
	case len(r.Nodes) == 0:
		return r, nil
	}
	targets, err := s.daemon.nodes.ResolveTargets(param.Option[[]any](a, nodesMember.Name))
	r.Nodes = nil
	for _, t := range targets {
		r.Nodes = append(r.Nodes, t.Name)
	}
	return r, err
}

// call makes one call of an operation, with the same checks as if the client had sent it.
func (s *controlService) call(ctx context.Context, nick, method string, args []any) (any, error) {
	if nick == "" {
		return s.daemon.table.Call(ctx, method, args)
	}
	value, err := s.daemon.table.Call(ctx, "ops.on", []any{nick, method, args})
	if err != nil {
		return nil, err
	}
	value, err = node.NormalizeValue(value)
	if err != nil {
		return nil, err
	}
	return ops.SoleAnswer(nick, value)
}

// FirstFailure returns the first failure in the result of a method that acts on many processes, or nil. A process that
// was in the wanted state already is no failure.
func FirstFailure(result any) error {
	list, _ := result.([]ops.ProcessResult)
	replicas, _ := result.([]ReplicaResult)
	for _, r := range replicas {
		list = append(list, r.ProcessResult)
	}
	for _, r := range list {
		if r.Status != rpc.Success && r.Status != rpc.AlreadyStarted && r.Status != rpc.NotRunning {
			// The hint may quote the output of the program.
			text, _ := ops.CutHint(r.Description)
			return &rpc.Fault{Code: r.Status, Text: text}
		}
	}
	return nil
}
