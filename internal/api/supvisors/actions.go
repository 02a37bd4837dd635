package supvisors

import (
	"context"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// actionMethods returns the RPC methods that send a request to the cluster, such as to start or stop an
// application.
func (s *service) actionMethods() []rpc.Method {
	predicted := rpc.Result{Kind: rpc.Array, Doc: "where each process would run", Type: []Prediction(nil)}
	return []rpc.Method{
		{
			Name:   "supvisors.start_application",
			Doc:    "Start a managed application by its start sequence.",
			Access: rpc.Act,
			Params: []rpc.Param{strategyParam, param.Application, param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := ParseStartingStrategy(a.Value(0))
				return s.submit(ctx, cluster.StartApplication{Strategy: strategy, Name: a.String(1), Wait: a.Bool(2)},
					err)
			},
		},
		{
			Name:   "supvisors.stop_application",
			Doc:    "Stop a managed application by its stop sequence.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Application, param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return s.submit(ctx, cluster.StopApplication{Name: a.String(0), Wait: a.Bool(1)}, nil)
			},
		},
		{
			Name:   "supvisors.restart_application",
			Doc:    "Stop an application, then start it.",
			Access: rpc.Act,
			Params: []rpc.Param{strategyParam, param.Application, param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := ParseStartingStrategy(a.Value(0))
				return s.submit(ctx, cluster.RestartApplication{Strategy: strategy, Name: a.String(1), Wait: a.Bool(2)},
					err)
			},
		},
		{
			Name:   "supvisors.start_process",
			Doc:    "Start a process, or all of a group, on the instances that the strategy chooses.",
			Access: rpc.Act,
			Params: []rpc.Param{strategyParam, param.Namespec, param.ExtraArgs, param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := ParseStartingStrategy(a.Value(0))
				return s.submit(ctx, cluster.StartProcesses{
					Strategy:  strategy,
					Namespec:  a.String(1),
					ExtraArgs: a.String(2),
					Wait:      a.Bool(3),
				}, err)
			},
		},
		{
			Name:   "supvisors.start_any_process",
			Doc:    "Start one of the stopped processes whose namespec matches a regular expression.",
			Access: rpc.Act,
			Params: []rpc.Param{strategyParam, {
				Name: "regex",
				Kind: rpc.String,
				Doc:  "regular expression to be found in the namespec",
			}, param.ExtraArgs, param.Wait},
			Result: rpc.Result{Kind: rpc.String, Doc: "namespec of the process that was started", Type: ""},
			Fn:     s.startAny,
		},
		{
			Name:   "supvisors.stop_process",
			Doc:    "Stop a process, or all of a group, wherever it runs.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Namespec, param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return s.submit(ctx, cluster.StopProcesses{Namespec: a.String(0), Wait: a.Bool(1)}, nil)
			},
		},
		{
			Name:   "supvisors.restart_process",
			Doc:    "Stop a process, or all of a group, then start it where the strategy says.",
			Access: rpc.Act,
			Params: []rpc.Param{strategyParam, param.Namespec, param.ExtraArgs, param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := ParseStartingStrategy(a.Value(0))
				return s.submit(ctx, cluster.RestartProcesses{
					Strategy:  strategy,
					Namespec:  a.String(1),
					ExtraArgs: a.String(2),
					Wait:      a.Bool(3),
				}, err)
			},
		},
		{
			Name:   "supvisors.test_start_application",
			Doc:    "Predict where the processes of an application would be started.",
			Access: rpc.Read,
			Params: []rpc.Param{strategyParam, param.Application},
			Result: predicted,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := ParseStartingStrategy(a.Value(0))
				return s.predict(ctx, cluster.TestStartApplication{Strategy: strategy, Name: a.String(1)}, err)
			},
		},
		{
			Name:   "supvisors.test_start_process",
			Doc:    "Predict where a process, or those of a group, would be started.",
			Access: rpc.Read,
			Params: []rpc.Param{strategyParam, param.Namespec},
			Result: predicted,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := ParseStartingStrategy(a.Value(0))
				name := listing.ExpandAppName(s.node.View(), a.String(1))
				request := cluster.TestStartProcess{Strategy: strategy, Namespec: name, SkipsTasks: name != a.String(1)}
				return s.predict(ctx, request, err)
			},
		},
		{
			Name:   "supvisors.conciliate",
			Doc:    "Apply a conciliation strategy to the conflicts.",
			Access: rpc.Act,
			Params: []rpc.Param{{
				Name:   "strategy",
				Kind:   rpc.Any,
				Word:   "string",
				Values: enumNames(rules.ConciliationRunningFailure),
				Doc:    "what becomes of the conflicts, by name or number",
			}},
			Result: rpc.Result{Kind: rpc.Boolean, Doc: "false when the strategy is USER", Type: false},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				strategy, err := parseConciliationStrategy(a.Value(0))
				return s.submit(ctx, cluster.Conciliate{Strategy: strategy}, err)
			},
		},
		{
			Name:   "supvisors.restart_sequence",
			Doc:    "Start all applications by their start sequences again.",
			Access: rpc.Act,
			Params: []rpc.Param{param.Wait},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return s.submit(ctx, cluster.RestartSequence{Wait: a.Bool(0)}, nil)
			},
		},
		{
			Name:   "supvisors.end_sync",
			Doc:    "End the synchronization, with a Master or by an election.",
			Access: rpc.Admin,
			Params: []rpc.Param{{
				Name:     "master",
				Kind:     rpc.String,
				Optional: true,
				Default:  "",
				Doc:      "identifier or nick of the Master",
			}},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return s.submit(ctx, cluster.EndSync{Master: a.String(0)}, nil)
			},
		},
		{
			Name:   "supvisors.reread_rules",
			Doc:    "Make all instances read their rules files again. The fault names those that keep their old rules.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn:     func(ctx context.Context, _ rpc.Args) (any, error) { return true, s.node.ReadRules(ctx) },
		},
		{
			Name:   "supvisors.forget_instance",
			Doc:    "Remove a discovered instance that is lost from the member lists of all instances.",
			Access: rpc.Admin,
			Params: []rpc.Param{identifierParam},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return s.submit(ctx, cluster.ForgetInstance{Identifier: a.String(0)}, nil)
			},
		},
		{
			Name:   "supvisors.restart",
			Doc:    "Stop all applications and restart all instances.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				return s.submit(ctx, cluster.Restart{}, s.deps.CheckRestarts(ctx))
			},
		},
		{
			Name:   "supvisors.shutdown",
			Doc:    "Stop all applications and shut all instances down.",
			Access: rpc.Admin,
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				return s.submit(ctx, cluster.Shutdown{}, nil)
			},
		},
	}
}

// RegexTimeout limits the total time that one start_any_process call may spend matching its pattern against
// process names. The limit is needed because the cluster's event loop is blocked during the search.
const RegexTimeout = 200 * time.Millisecond

func (s *service) startAny(ctx context.Context, a rpc.Args) (any, error) {
	request := cluster.StartAny{Regex: a.String(1), ExtraArgs: a.String(2), Wait: a.Bool(3)}
	strategy, err := ParseStartingStrategy(a.Value(0))
	if err != nil {
		return s.submit(ctx, request, err)
	}
	regex, err := CompileRegex(request.Regex)
	if err != nil {
		return s.submit(ctx, request,
			rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("invalid regex=%s - %v", request.Regex, err)))
	}
	fits := regex.Searcher(RegexTimeout)
	client := caller.From(ctx)
	view := s.node.View()
	matches := func(name string) bool { return client.MayAccess(process.ParseNamespec(name).String()) && fits(name) }
	if name := findStoppedReplica(view, matches); name != "" && request.ExtraArgs == "" {
		_, err := s.submit(ctx, cluster.StartProcesses{Strategy: strategy, Namespec: name, Wait: request.Wait}, nil)
		return name, err
	}
	request.Strategy = strategy
	request.Match = func(name string) bool {
		p := view.Process(process.ParseNamespec(name))
		// A job that runs on a schedule must be named explicitly, and only the scheduler may start a replica.
		return (p == nil || !p.RunsOnSchedule() && !p.IsReplica) && matches(name)
	}
	return s.submit(ctx, request, nil)
}

// submit sends a request to the cluster. err is the error from parsing the arguments, if any. As in Supvisors,
// an unsuitable cluster state is reported before an invalid argument.
func (s *service) submit(ctx context.Context, r cluster.Request, err error) (any, error) {
	if rejection := RejectWithoutMajority(s.deps.Owners, s.node.View(), r); rejection != nil {
		return nil, rejection
	}
	if stateErr := s.node.View().CheckRequest(r); stateErr != nil {
		return nil, stateErr
	}
	if err != nil {
		return nil, err
	}
	return s.submitWithJobs(ctx, r)
}

func (s *service) predict(ctx context.Context, r cluster.Request, err error) (any, error) {
	result, err := s.submit(ctx, r, err)
	if err != nil {
		return nil, err
	}
	list := []Prediction{}
	for _, p := range result.([]cluster.Prediction) {
		ids := p.Identifiers
		if ids == nil {
			ids = []string{}
		}
		list = append(list, Prediction{
			Application: p.Namespec.Group,
			Name:        p.Namespec.Process,
			State:       p.State.String(),
			Reason:      p.Reason,
			Identifiers: ids,
		})
	}
	return list, nil
}

// CompileRegex compiles the regular expression of a request for start_any_process, unless it is too large.
func CompileRegex(text string) (*rules.Pattern, error) {
	if err := pattern.CheckRegexpSize(text); err != nil {
		return nil, err
	}
	return rules.CompilePattern(text)
}
