package methodtable

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/daemon/setaside"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// Part builds the table of RPC methods, and registers the XML-RPC, log and backup endpoints.
type Part struct {
	base.Idle
	deps *Deps

	apiDeps    api.Deps
	table      *rpc.Table
	checkLoops func() health.Check
}

// Open implements base.Part.
func (m *Part) Open() (err error) {
	deps := m.deps
	watched := health.Daemon{
		Supervisor: deps.Supervisor,
		Manager:    deps.ManagerWorker,
		State:      deps.State,
		StartedAt:  time.Now(),
	}
	var others discovery.Cluster
	if c := deps.Cluster; c != nil {
		watched.Cluster = clusterLoop{Node: c.Node}
		watched.Collector = c.Collector
		watched.Statistics = c.Statistics
		others = c.Node
	}
	directory := discovery.New(deps.NodeName, deps.Supervisor.Processes, others, deps.Scheduler.View)
	deps.OnChange(directory.Heard)
	m.apiDeps = m.newAPIDeps(directory)
	m.checkLoops = watched.CheckLoops
	deps.AddHealth(watched.Checks)
	m.table, err = api.Table(m.apiDeps)
	if err != nil {
		return err
	}
	m.recordCalls()
	m.awaitResults()
	callsAfterStart(m.table, deps.Env)
	deps.Handle(rpc.Path+"*", base.XMLRPC|base.SelfAuthorizing,
		&rpc.Handler{Table: m.table, Observe: deps.CallObserver("xmlrpc")})
	logs := api.Logs(m.table, m.apiDeps)
	deps.Handle(api.LogsPath, base.REST|base.SelfAuthorizing, logs)
	if deps.Cluster != nil {
		deps.Handle(api.PeerLogsPath, base.Peer, logs)
	}
	deps.Handle(backupPath, base.REST|base.Verified, api.AcceptOnly(m.serveBackup))
	deps.Handle(ops.DataPath+"*", base.REST|base.SelfAuthorizing, m.dataHandler())
	deps.Handle("/logtail*", base.Login|base.SelfAuthorizing, api.LogTail(m.apiDeps))
	deps.Handle("/mainlogtail*", base.Login|base.SelfAuthorizing, api.MainLogTail(m.apiDeps))
	return nil
}

// hasUnsavedTokens reports whether a file with API tokens or join tokens could not be written.
func (m *Part) hasUnsavedTokens() bool {
	return slices.ContainsFunc([]string{setaside.TokensFile, enroll.TokensFile, certs.SharedFile}, m.deps.State.IsUnsaved)
}

// newAPIDeps returns the dependencies of the RPC methods. api.Table rejects them if one is missing.
func (m *Part) newAPIDeps(directory *discovery.Directory) api.Deps {
	deps := m.deps
	var tailfLimit int64
	if deps.Cluster != nil {
		tailfLimit = deps.Config.Supvisors.TailfLimit
	}
	return api.Deps{
		IsClustered: deps.Cluster != nil,
		ClusterDeps: m.newClusterDeps(),

		Supervisor:        deps.Supervisor,
		Scheduler:         deps.Scheduler,
		SupervisorVersion: base.SupervisorVersion,
		PID:               os.Getpid(),
		Log:               deps.Log,
		TailfLimit:        tailfLimit,
		Binary:            deps.DescribeBinary,
		Upgrade:           deps.Upgrade,

		UnsavedChanges:   deps.Unsaved,
		StoredChanges:    deps.Stored,
		HasUnsavedTokens: m.hasUnsavedTokens,

		StateDir:  deps.State.Path(""),
		History:   deps.History,
		Crashes:   deps.Crashes,
		Catalog:   deps.Catalog,
		Marks:     deps.Marks,
		Directory: directory,
		Problems:  deps.Problems,
		Examine:   deps.Examine,
		Receivers: deps.Receivers,

		Running: deps.Config,
		ReadConfig: func(file string) (*config.Config, error) {
			return deps.Loader.Read(cmp.Or(file, deps.Path), config.LoadPartly)
		},
		CheckRestart: deps.Loader.CheckRestart,
		Editor: edit.New(edit.Config{
			Supervisor: deps.Supervisor,
			Flags:      deps.Loader.Flags(),
			Locked:     m.editingLocked,
			WriteFile:  disk.Write,
			SyncDir:    disk.SyncDir,
		}),
		Tokens:  deps.Gate.Tokens,
		Members: deps.Members,

		AppMethods:     deps.AppMethods,
		Rollouts:       deps.Rollouts,
		CatchUp:        deps.CatchUp,
		AppData:        deps.AppData,
		Certificates:   deps.Certificates,
		Traffic:        deps.Traffic,
		AppliedIngress: deps.AppliedIngress,
	}
}

// newClusterDeps returns the zero value for a standalone daemon.
func (m *Part) newClusterDeps() api.ClusterDeps {
	c, parts := m.deps.Cluster, m.deps.ClusterParts
	if c == nil {
		return api.ClusterDeps{}
	}
	return api.ClusterDeps{
		Cluster:         c.Node,
		Options:         new(c.Options),
		Owners:          parts.Owners,
		Membership:      parts.Membership,
		AuthorizeOnPeer: c.Authorize,
		CheckRestarts:   parts.CheckRestarts,
		Statistics:      c.Statistics,
		Level:           &c.Log.Level,
		Disabilities:    m.deps.Disabled,
		ReloadRules:     c.Rules.Reload,
		RulesProblems:   c.Rules.Problems,
		RulesPaths:      c.Rules.Paths,
	}
}

// clusterLoop adapts the event loop of the cluster node to health.Loop.
type clusterLoop struct{ *node.Node }

// LastBeat implements health.Loop.
func (d clusterLoop) LastBeat() time.Time { return d.LastTick() }

// awaitResults makes each method that changes something return only when its result has taken effect in all parts.
func (m *Part) awaitResults() {
	for _, name := range m.table.Names() {
		method, _ := m.table.Lookup(name)
		if method.Access == rpc.Read || method.Looks {
			continue
		}
		handle := method.Fn
		method.Fn = func(ctx context.Context, args rpc.Args) (any, error) {
			result, err := handle(ctx, args)
			m.deps.AwaitResult(ctx)
			return result, err
		}
	}
}

// targetParams lists the RPC parameters that name the target of a call, in order of preference.
var targetParams = []string{"name", "namespec", "application_name", "program_name", "identifier"}

// recordCalls makes the history record the calls of the table. A method for many processes reports their failures in
// its result, which Table.Done does not see, so a call that returns a result is recorded by its handler.
func (m *Part) recordCalls() {
	m.table.Done = func(ctx context.Context, method *rpc.Method, args rpc.Args, err error) {
		if err != nil {
			m.recordCall(ctx, method, args, err)
		}
	}
	for _, name := range m.table.Names() {
		method, _ := m.table.Lookup(name)
		handle := method.Fn
		method.Fn = func(ctx context.Context, args rpc.Args) (any, error) {
			result, err := handle(ctx, args)
			if err == nil {
				m.recordCall(ctx, method, args, api.FirstFailure(result))
			}
			return result, err
		}
	}
}

// recordCall adds an RPC call to the history, unless it is a read-only call that was permitted.
func (m *Part) recordCall(ctx context.Context, method *rpc.Method, args rpc.Args, err error) {
	r := history.Record{Kind: history.Command, Method: method.Name, Result: "ok"}
	if err != nil {
		fault := faults.Redacted(err)
		r.Result = fault.Text
		if fault.Code == rpc.Forbidden {
			r.Kind = history.Refused
			r.Alarm = config.NotifyRefused
		}
	}
	if (method.Access == rpc.Read || method.Looks) && r.Kind != history.Refused {
		return
	}
	if err == nil { // A refused name may be a value in the wrong place.
		r.Text = api.DescribeChangedSecret(method, args)
	}
	r.Name = api.ReplicaTarget(method, args)
	for _, name := range targetParams {
		for i := range method.Params {
			if i >= len(args) {
				break
			}
			if text, ok := args[i].(string); ok && r.Name == "" && method.Params[i].Name == name {
				r.Name = text
				if name == "name" || name == "namespec" {
					// The name is normalized to the form that the status command shows.
					r.Name = process.ParseNamespec(text).String()
				}
			}
		}
	}
	m.deps.Actions.RecordCall(ctx, r, method, args)
}

// daemonInfoMethods lists the methods that describe only the daemon itself. They do not wait for programs to
// start.
var daemonInfoMethods = []string{"supervisor.getState", "supervisor.getPID", "supervisor.getIdentification",
	"supervisor.getAPIVersion", "supervisor.getVersion",
	"supervisor.getSupervisorVersion"}

// callsAfterStart makes RPC calls wait until the programs have been started. The wait is per method and not per
// HTTP request, because one XML-RPC request may contain several calls.
func callsAfterStart(t *rpc.Table, env *base.Env) {
	guard := t.Guard
	t.Guard = func(ctx context.Context, m *rpc.Method) error {
		env.AwaitOpen(ctx)
		if !strings.HasPrefix(m.Name, "system.") && !slices.Contains(daemonInfoMethods, m.Name) {
			env.AwaitStart(ctx)
		}
		return guard(ctx, m)
	}
}
