package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/reference"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// listMethods returns the methods of a daemon. It only declares them, and calls no dependency.
func listMethods(deps Deps, o *operations) []rpc.Method {
	methods := slices.Concat(
		newPrograms(deps).methods(),
		updateMethods(deps),
		opsMethods(deps),
		o.methods(),
		[]rpc.Method{newExplainer(deps, o).Method()},
		ownerMethods(deps.Owners),
		controlMethods(o),
		nodeListMethods(o, deps.StateDir),
		[]rpc.Method{o.unsavedMethod()},
		configMethods(deps.Editor),
		notifyMethods(deps.Receivers),
		o.replicaMethods(),
		o.secretMethods(),
		o.dataMethods(),
		deps.AppMethods,
	)
	if deps.IsClustered {
		methods = slices.Concat(methods, supvisorsMethods(deps), o.sequenceMethods(), drainMethods(deps, o),
			[]rpc.Method{o.startApplicationMethod()})
	}
	for i, m := range methods {
		methods[i].Looks = m.Access != rpc.Read && ops.TraitsOf(m.Name).IsReadOnly
	}
	return methods
}

func supvisorsMethods(deps Deps) []rpc.Method {
	return supvisors.Methods(supvisors.Deps{
		Cluster:       deps.Cluster,
		Options:       deps.Options,
		Owners:        deps.Owners,
		Supervisor:    deps.Supervisor,
		Log:           deps.Log,
		Level:         deps.Level,
		Statistics:    deps.Statistics,
		Disabilities:  deps.Disabilities,
		CheckRestarts: deps.CheckRestarts,
		RulesProblems: deps.RulesProblems,
	})
}

func drainMethods(deps Deps, o *operations) []rpc.Method {
	return drain.Methods(drain.Deps{
		Cluster:          deps.Cluster,
		Options:          deps.Options,
		Nodes:            o.nodes,
		Membership:       deps.Membership,
		Voters:           deps.Owners,
		AppData:          deps.AppData,
		Rollouts:         deps.Rollouts,
		WarnAboutPages:   o.warnAboutMovedPages,
		AdviseOnConflict: o.adviseOnConflict,
	})
}

func newExplainer(deps Deps, o *operations) *why.Explainer {
	return why.NewExplainer(why.Deps{
		Supervisor:   deps.Supervisor,
		Scheduler:    deps.Scheduler,
		Nodes:        o.nodes,
		History:      deps.History,
		Crashes:      deps.Crashes,
		Traffic:      deps.Traffic,
		ListProblems: o.listCallerProblems,
		Running:      deps.Running,
		ReadConfig:   deps.ReadConfig,
		CatchUp:      deps.CatchUp,

		IsClustered:   deps.IsClustered,
		Options:       deps.Options,
		Owners:        deps.Owners,
		RulesProblems: deps.RulesProblems,
		RulesPaths:    deps.RulesPaths,
	})
}

// NewProcessExplainer returns the function that explains the state of a process of this node.
func NewProcessExplainer(deps Deps) why.ProcessExplainer {
	return newExplainer(deps, newOperations(deps)).ExplainProcess
}

// allMethods returns the declarations of all methods. Their handlers must not be called.
func allMethods(appMethods []rpc.Method) []rpc.Method {
	deps := Deps{IsClustered: true, AppMethods: appMethods}
	return listMethods(deps, newOperations(deps))
}

// showsUsage implements rpc.Table.ShowsUsage. Supervisor's own methods keep its exact fault, which clients compare.
func showsUsage(m *rpc.Method) bool {
	namespace, _, _ := strings.Cut(m.Name, ".")
	return namespace != "supervisor" && namespace != "system"
}

// Remote returns a method table that acts as a proxy for another daemon. It forwards every call to the function
// call. appMethods declares the methods that the daemon gets as [Deps.AppMethods].
func Remote(
	appMethods []rpc.Method, call func(ctx context.Context, method string, args rpc.Args) (any, error),
) (*rpc.Table, error) {
	table, err := rpc.NewTable(allMethods(appMethods)...)
	if err != nil {
		return nil, err
	}
	table.ShowsUsage = showsUsage
	table.Forward(func(ctx context.Context, method string, args rpc.Args) (any, error) {
		if err := checkForwardable(method, args); err != nil {
			return nil, err
		}
		return call(ctx, method, args)
	})
	return table, nil
}

// Table builds the daemon's method table with the supervisor.* and ops.* methods, and in a cluster also the
// supvisors.* methods. Package rpc adds the system.* methods. Table returns an error if a required dependency is
// missing.
func Table(deps Deps) (*rpc.Table, error) {
	if err := deps.check(); err != nil {
		return nil, fmt.Errorf("build the method table: %w", err)
	}
	if deps.Level == nil {
		deps.Level = &deps.Log.Level
	}
	o := newOperations(deps)
	methods := listMethods(deps, o)
	for i := range methods {
		methods[i].Fn = withAppOperation(o, methods[i], o.wrapHandler(methods[i]))
	}
	table, err := rpc.NewTable(methods...)
	if err != nil {
		return nil, err
	}
	o.table, table.Log = table, deps.Log.Logger
	table.Help = reference.Help
	table.ShowsUsage = showsUsage
	table.IsEnding = o.isEnding
	table.Guard = func(ctx context.Context, m *rpc.Method) error {
		if ops.TraitsOf(m.Name).NeedsRunningDaemon && o.isEnding() {
			return faults.From(supervisor.ErrShuttingDown)
		}
		return nil
	}
	return table, nil
}

func (o *operations) isEnding() bool { return o.sup.State() < supervisor.Running }

type handlerFunc = func(context.Context, rpc.Args) (any, error)

// wrapHandler adds the behavior that all methods share to the handler of m. It authorizes the call, hides
// processes that the user may not access, converts errors to RPC faults, and masks secrets for MCP clients.
func (o *operations) wrapHandler(m rpc.Method) handlerFunc {
	m.Fn = o.withAuthorization(m)
	confined := o.withScope(m)
	serve := func(ctx context.Context, a rpc.Args) (any, error) {
		// Any node may respond to a start or stop before this node shows the new state. Wait for that state, so that
		// the client's next request sees it.
		o.sup.AwaitAnnouncedChanges(ctx)
		fn := m.Fn
		if caller.From(ctx).Programs != "" {
			fn = confined
		}
		value, err := fn(ctx, a)
		if errors.Is(err, context.Canceled) && o.isEnding() { // A part may stop before the request is canceled.
			err = supervisor.ErrShuttingDown
		}
		if err != nil {
			return nil, faults.WithoutCredentials(o.addGroupHint(ctx, faults.ForCaller(ctx, err)))
		}
		return value, nil
	}
	serve = o.withMemberNames(&m, serve)
	return func(ctx context.Context, a rpc.Args) (any, error) {
		if caller.From(ctx).API == caller.MCP {
			return o.withoutSecrets(ctx, func(ctx context.Context) (any, error) { return serve(ctx, a) })
		}
		return serve(ctx, a)
	}
}

// addGroupHint extends a BAD_NAME fault with a hint if the name is that of a group. Only REST clients get the
// hint, because XML-RPC clients compare the text with Supervisor's.
func (o *operations) addGroupHint(ctx context.Context, err error) error {
	fault := rpc.AsFault(err)
	client := caller.From(ctx)
	if fault.Code != rpc.BadName || client.API != caller.REST || client.Programs != "" {
		return err
	}
	name := fault.Detail()
	if _, none := o.sup.Group(name); none != nil {
		return err
	}
	return &rpc.Fault{Code: fault.Code, Text: ops.WithHint(fault.Text, "it is a group: "+name+":*")}
}
