package api

import (
	"context"
	"errors"
	"log/slog"
	"strings"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/reference"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// Deps holds the dependencies of the RPC methods. Supervisor and Log are required.
type Deps struct {
	Supervisor *supervisor.Supervisor
	// SupervisorVersion is the version of Supervisor that the daemon emulates. getSupervisorVersion returns it.
	SupervisorVersion string
	// PID is the process ID of the daemon.
	PID int
	Log *supervisor.ActivityLog

	// StateDir is the state folder, whose free space ops.host reports.
	StateDir string
	// Catalog lists the replicas that the node has run. If it is nil, only current processes are known.
	Catalog *catalog.Catalog
	// Marks records when the lines of logs without timestamps were written. It is nil if the times are unknown.
	Marks *logfile.TimeIndex
	// History is the log of past events. If it is nil, ops.history, ops.why and most other ops.* queries are
	// not registered.
	History *history.Log
	// Directory lists the network endpoints of the services in the cluster.
	Directory *discovery.Directory
	// Crashes stores the crash reports. It is required if History is set.
	Crashes *crash.Store
	// Problems lists the problems of the whole cluster. It may be nil.
	Problems doctor.Lister
	// Examine runs the checks of ops.doctor on this node and its cluster. If it is nil, no problems are
	// reported.
	Examine func(context.Context) doctor.List
	// ReadConfig parses a configuration file as the daemon would. An empty name selects the daemon's own file.
	ReadConfig func(file string) (*config.Config, error)
	// Running is the configuration with which the daemon started, or nil if it is unknown.
	Running *config.Config
	// Tokens stores the API tokens for scripts. It may be nil.
	Tokens *auth.Tokens
	// Editor shows and edits program sections. If it is nil, the ops.config_* methods are not registered.
	Editor *edit.Editor
	// Owners gives access to the leases of processes with the policy QUORUM. It is nil for a standalone daemon.
	Owners Owners
	// Rollouts distributes configuration sets and releases. If it is nil, the roll-out methods are not
	// registered.
	Rollouts Rollouts
	// AppData manages the data of apps. If it is nil, ops.data is not registered.
	AppData AppData
	// Receivers tests notification receivers. If it is nil, ops.notify_test is not registered.
	Receivers Receivers
	// Certificates describes domains. If it is nil, ops.await_certificates is not registered.
	Certificates Certificates
	// Traffic describes the requests to domains. It may be nil.
	Traffic Traffic
	// AppliedIngress returns the [ingress] section in force, and the obstacle to a later one, if any. It may be nil.
	AppliedIngress func() (options config.Ingress, obstacle string)
	// CatchUp returns a message while the programs wait for a roll-out that this node has missed, and ""
	// otherwise. It may be nil.
	CatchUp func() string
	// Binary describes the executable that the daemon is running.
	Binary func() Binary
	// Upgrade requests an in-place upgrade to the binary at path. An empty path selects the path from which the
	// daemon was started. Upgrade returns nil once the checks have passed and the upgrade will be attempted. If
	// Upgrade is nil, ops.info, ops.upgrade and the methods that use Members are not registered.
	Upgrade func(ctx context.Context, path string) error

	// CheckRestart returns an error if the daemon could not restart with its current files. CheckRestarts does
	// the same for all nodes of the cluster. If either is nil, that check is skipped.
	CheckRestart  func() error
	CheckRestarts func(context.Context) error

	// AuthorizeOnPeer asks another node whether the caller may perform an Action there. If it is nil, other
	// nodes are not asked.
	AuthorizeOnPeer func(ctx context.Context, identifier string, action any) error

	// Members manages which nodes may belong to the cluster. It is required if Upgrade is set.
	Members Members
	// Membership drains or removes this node. If it is nil, ops.drain, ops.undrain and ops.remove_node are not
	// registered.
	Membership Membership
	// Cluster is nil if the configuration has no [rpcinterface:supvisors] section. The supvisors.* methods are
	// then not registered.
	Cluster Cluster
	// Scheduler places the replicas, also on a standalone daemon. If it is nil, the methods for replicas are not
	// registered.
	Scheduler Scheduler
	// Options is the configuration of the cluster.
	Options cluster.Config
	// Level is the log level that supvisors.change_log_level changes. If it is nil, the level of Log is used.
	Level *slog.LevelVar
	// Statistics collects the resource usage of this node. It is required if Cluster is set.
	Statistics *stats.Collector
	// TailfLimit is the number of existing bytes that a followed log starts with. 0 selects Supervisor's
	// default of 1024.
	TailfLimit int64
	// Disabilities persists which programs are disabled. If it is nil, that state is lost at a restart.
	Disabilities *Disabilities
	// ReloadRules rereads and applies the rules files whenever the configuration is reread. It may be nil.
	ReloadRules func() error
	// RulesProblems returns the problems that were found when the rules files were last read.
	RulesProblems func() *[]rules.Problem
	// RulesPaths returns the rules files that were last read, including those of sets. It may be nil.
	RulesPaths func() []string
}

// methodSet is a list of methods that need the same dependencies.
type methodSet struct {
	isAvailable bool
	methods     []rpc.Method
}

// methodSets returns all methods, and whether a daemon with these dependencies has them.
func methodSets(deps Deps, p *programs, o *operations) []methodSet {
	sets := []methodSet{
		{isAvailable: true, methods: append(p.methods(), updateMethods(deps)...)},
		{isAvailable: deps.Cluster != nil, methods: clusterMethods(deps)},
		{isAvailable: deps.Cluster != nil, methods: o.sequenceMethods()},
		{isAvailable: deps.Upgrade != nil, methods: opsMethods(deps)},
		{isAvailable: deps.History != nil, methods: append(o.methods(), ownerMethods(deps.Owners)...)},
		{isAvailable: deps.History != nil, methods: controlMethods(o)},
		{isAvailable: deps.History != nil, methods: nodeListMethods(o, deps.StateDir)},
		{isAvailable: deps.Editor != nil, methods: configMethods(deps.Editor)},
		{isAvailable: deps.Rollouts != nil, methods: rolloutMethods(deps.Rollouts)},
		{isAvailable: deps.AppData != nil, methods: o.dataMethods()},
		{isAvailable: deps.Receivers != nil, methods: notifyMethods(deps.Receivers)},
		{isAvailable: deps.Certificates != nil, methods: certificateMethods(deps.Certificates)},
		{isAvailable: deps.Membership != nil, methods: o.drainMethods()},
		{isAvailable: deps.Scheduler != nil, methods: append(o.replicaMethods(), o.secretMethods()...)},
	}
	for _, set := range sets {
		for i, m := range set.methods {
			set.methods[i].Looks = m.Access != rpc.Read && ops.TraitsOf(m.Name).IsReadOnly
		}
	}
	return sets
}

// allMethods returns the declarations of all methods. Their handlers must not be called.
func allMethods() (methods []rpc.Method) {
	for _, set := range methodSets(Deps{}, &programs{}, &operations{}) {
		methods = append(methods, set.methods...)
	}
	return methods
}

// showsUsage implements rpc.Table.ShowsUsage. Supervisor's own methods keep its exact fault, which clients compare.
func showsUsage(m *rpc.Method) bool {
	namespace, _, _ := strings.Cut(m.Name, ".")
	return namespace != "supervisor" && namespace != "system"
}

// Remote returns a method table that acts as a proxy for another daemon. It forwards every call to the function
// call.
func Remote(call func(ctx context.Context, method string, args rpc.Args) (any, error)) (*rpc.Table, error) {
	table, err := rpc.NewTable(allMethods()...)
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
// supvisors.* methods. Package rpc adds the system.* methods.
func Table(deps Deps) (*rpc.Table, error) {
	if deps.Level == nil {
		deps.Level = &deps.Log.Level
	}
	o := newOperations(deps)
	var methods []rpc.Method
	for _, set := range methodSets(deps, newPrograms(deps), o) {
		if set.isAvailable {
			methods = append(methods, set.methods...)
		}
	}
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
			return asFault(supervisor.ErrShuttingDown)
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
			return nil, withoutCredentials(o.addGroupHint(ctx, faultFor(ctx, err)))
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
	name := strings.TrimPrefix(fault.Text, "BAD_NAME: ")
	if _, none := o.sup.Group(name); none != nil {
		return err
	}
	return &rpc.Fault{Code: fault.Code, Text: ops.WithHint(fault.Text, "it is a group: "+name+":*")}
}
