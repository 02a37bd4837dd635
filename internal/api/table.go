package api

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/discovery"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// Deps is what the rows work with. Supervisor and Log are needed.
type Deps struct {
	Supervisor        *supervisor.Supervisor
	SupervisorVersion string // whose behaviour the daemon has, what getSupervisorVersion answers
	PID               int    // of the daemon
	Log               *supervisor.ActivityLog

	Marks     *logfile.Marks                         // when lines of raw logs were written; nil if that is unknown
	History   *history.Log                           // what has happened; without it nothing tells
	Directory *discovery.Directory                   // of services
	Crashes   *crash.Store                           // needed with it
	Examine   func(context.Context) []doctor.Problem // looks for what is wrong here and with other nodes; nil finds nothing
	// ReadConfig reads a configuration file as the daemon would, "" for its own.
	ReadConfig func(file string) (*config.Config, error)
	Running    *config.Config // what the daemon began with; nil when that is not known
	Tokens     *auth.Tokens   // of scripts; nil for none
	Editor     *edit.Editor   // shows and changes the sections of programs; without it these rows are missing
	Owners     Owners         // of the processes under QUORUM; nil without a cluster
	Rollouts   Rollouts       // of sets and releases; without it these rows are missing
	Receivers  Receivers      // of notifications; without it ops.notify_test is missing
	// CatchUp returns why the programs wait for a set or a release that the node has missed, "" if they do not.
	// It may be nil.
	CatchUp func() string
	// Image tells which binary runs, and Upgrade has the daemon become another one ("" for the one by which it was started): it returns when that is sure to
	// be tried, or why it is not. Without Upgrade these rows are missing.
	Image   func() Image
	Upgrade func(ctx context.Context, path string) error

	// CheckRestart returns why the daemon could not start again with its files as they are now, and CheckRestarts does the same for all nodes of the
	// Cluster; nil is always fine.
	CheckRestart  func() error
	CheckRestarts func(context.Context) error

	// AuthorizeOnPeer asks a peer whether the caller may carry out an Action there. If it is nil, no peer is asked.
	AuthorizeOnPeer func(ctx context.Context, identifier string, action any) error

	Members Members        // changes the members of the cluster; needed with Upgrade
	Place   Place          // of this node in its cluster; nil for none: some ops.* rows are missing then
	Cluster Cluster        // nil without [rpcinterface:supvisors]: there are no supvisors.* rows then
	Options cluster.Config // of the Cluster
	// Level is what supvisors.change_log_level changes. nil is the level of Log.
	Level        *slog.LevelVar
	Statistics   *stats.Collector // of this node; needed with Cluster
	TailfLimit   int64            // how much of a log is sent before what is added to it, in bytes; 0 for Supervisor's 1024
	Disabilities *Disabilities    // where enable and disable are remembered; nil forgets them
	// ReloadRules reads the rules files again, with the configuration, and applies them; nil does not. RulesProblems is what was wrong with them
	// when they were read last.
	ReloadRules   func() error
	RulesProblems func() *[]rules.Problem
}

// Remote returns the table of another daemon, which makes each call with call.
func Remote(call func(ctx context.Context, method string, args rpc.Args) (any, error)) (*rpc.Table, error) {
	table, err := rpc.NewTable(slices.Concat((&programs{}).methods(), clusterMethods(Deps{}), opsMethods(Deps{}),
		updateMethods(Deps{}), (&operations{}).methods(), (&operations{}).drainMethods(), configMethods(nil),
		rolloutMethods(nil), ownerMethods(nil), notifyMethods(nil))...)
	if err != nil {
		return nil, err
	}
	table.Forward(call)
	return table, nil
}

// Table returns the rows of supervisor.* and ops.*, and with a cluster those of supvisors.*; rpc adds system.*.
func Table(deps Deps) (*rpc.Table, error) {
	if deps.Level == nil {
		deps.Level = &deps.Log.Level
	}
	p := &programs{sup: deps.Supervisor, deps: deps}
	rows := append(p.methods(), updateMethods(deps)...)
	if deps.Cluster != nil {
		rows = append(rows, clusterMethods(deps)...)
	}
	if deps.Upgrade != nil {
		rows = append(rows, opsMethods(deps)...)
	}
	ops := newOperations(deps)
	if deps.History != nil {
		rows = slices.Concat(rows, ops.methods(), ownerMethods(deps.Owners))
	}
	if deps.Editor != nil {
		rows = append(rows, configMethods(deps.Editor)...)
	}
	if deps.Rollouts != nil {
		rows = append(rows, rolloutMethods(deps.Rollouts)...)
	}
	if deps.Receivers != nil {
		rows = append(rows, notifyMethods(deps.Receivers)...)
	}
	if deps.Place != nil {
		rows = append(rows, ops.drainMethods()...)
	}
	for i := range rows {
		rows[i].Fn = ops.serving(rows[i])
	}
	table, err := rpc.NewTable(rows...)
	if err != nil {
		return nil, err
	}
	ops.table, table.Log = table, deps.Log.Logger
	table.Guard = func(ctx context.Context, m *rpc.Method) error {
		if (strings.HasPrefix(m.Name, "supervisor.") || m.Name == "ops.upgrade" || m.Name == "ops.updateGroup") &&
			deps.Supervisor.State() < supervisor.Running {
			return asFault(supervisor.ErrEnding)
		}
		return nil
	}
	return table, nil
}

type function = func(context.Context, rpc.Args) (any, error)

// serving returns the function of a row as callers know it: its errors are faults, those who have only some processes see no others, and assistants no secrets.
func (o *operations) serving(m rpc.Method) function {
	m.Fn = o.authorized(m)
	confined := o.confined(m)
	serve := func(ctx context.Context, a rpc.Args) (any, error) {
		fn := m.Fn
		if caller.From(ctx).Programs != "" {
			fn = confined
		}
		value, err := fn(ctx, a)
		if err != nil {
			return nil, o.aboutGroup(ctx, faultFor(ctx, err))
		}
		return value, nil
	}
	return func(ctx context.Context, a rpc.Args) (any, error) {
		if caller.From(ctx).Door == caller.MCP {
			return o.withoutSecrets(ctx, func(ctx context.Context) (any, error) { return serve(ctx, a) })
		}
		return serve(ctx, a)
	}
}

// aboutGroup adds to the refusal of an unknown process that the name is that of a group. Clients of XML-RPC compare the text, which is Supervisor's.
func (o *operations) aboutGroup(ctx context.Context, err error) error {
	fault := rpc.AsFault(err)
	who := caller.From(ctx)
	if fault.Code != rpc.BadName || who.Door != caller.REST || who.Programs != "" {
		return err
	}
	name := strings.TrimPrefix(fault.Text, "BAD_NAME: ")
	if _, none := o.sup.Group(name); none != nil {
		return err
	}
	return &rpc.Fault{Code: fault.Code, Text: fault.Text + "; it is a group: " + name + ":*"}
}
