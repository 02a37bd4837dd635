package api

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// Binary describes the executable that the daemon is running, and the daemon's in-place upgrades.
type Binary struct {
	Version string
	// Commit is the version control commit of the build, or "" if it is unknown.
	Commit string
	Path   string
	// Since is the time at which the daemon began to run this executable.
	Since time.Time
	// Upgrades counts the in-place upgrades since the daemon was started.
	Upgrades int
	// LastError explains why the last upgrade failed. It is "" if the upgrade did not fail.
	LastError string
	// Rules is a fingerprint of the rules files in use, or "" if there are none.
	Rules string
}

// UpgradeError explains why the daemon rejects an in-place upgrade to another binary.
type UpgradeError struct {
	Kind UpgradeErrorKind
	Text string
}

// Error implements error.
func (e *UpgradeError) Error() string { return e.Text }

// UpgradeErrorKind classifies an UpgradeError.
type UpgradeErrorKind int

// Each kind of UpgradeError maps to a different RPC fault code.
const (
	BadPath UpgradeErrorKind = iota
	NoBinary
	NotExecutable
	BadConfig
	// Busy means that the upgrade would interrupt work such as a migration.
	Busy
)

var upgradeFaults = [...]int{
	BadPath: rpc.BadArguments, NoBinary: rpc.NoFile, NotExecutable: rpc.NotExecutable, BadConfig: rpc.CantReread,
	Busy: rpc.StillRunning,
}

// opsMethods returns ops.info, ops.upgrade and the methods that manage cluster membership. The ops.* namespace
// exists in neither Supervisor nor Supvisors.
func opsMethods(deps Deps) []rpc.Method {
	return append(memberMethods(deps), []rpc.Method{
		{
			Name:   "ops.info",
			Doc:    "Return the version of the daemon's binary and the result of its last upgrade.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc: "version, commit, path, since, upgrades, last_error, and rules, " +
					"which is equal on nodes with the same rules files",
				Type: ops.ImageInfo{},
			},
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				i := deps.Binary()
				if i.LastError != "" && caller.From(ctx).Programs != "" { // The reason may name other programs.
					i.LastError = "the last upgrade failed; ask an admin for the reason"
				}
				return ops.ImageInfo{
					Version:   i.Version,
					Commit:    i.Commit,
					Path:      i.Path,
					Since:     float64(i.Since.UnixMicro()) / 1e6,
					Upgrades:  i.Upgrades,
					LastError: i.LastError,
					Rules:     i.Rules,
				}, nil
			},
		},
		{
			Name: "ops.upgrade",
			Doc: "Replace the daemon's binary without stopping any process. " +
				"True means that the preliminary checks passed; ops.info reports the result of the upgrade.",
			Access: rpc.Admin,
			Params: []rpc.Param{{
				Name:     "path",
				Kind:     rpc.String,
				Optional: true,
				Doc:      "the absolute path of the new binary; by default, the path from which the daemon was started",
			}},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				err := deps.Upgrade(ctx, a.String(0))
				if refusal, ok := errors.AsType[*UpgradeError](err); ok {
					return nil, rpc.NewFault(upgradeFaults[refusal.Kind], refusal.Text)
				}
				return true, err
			},
		},
	}...)
}

// operations implements most ops.* methods, such as history, logs and diagnosis. It also wraps every method
// with the permission checks. Most fields are copied from Deps, where they are documented.
type operations struct {
	nodes          *topology.Router
	sup            *supervisor.Supervisor
	cluster        Cluster // cluster is nil for a standalone daemon.
	scheduler      Scheduler
	rollouts       Rollouts
	appData        AppData
	problems       doctor.Lister
	domains        domainSources
	history        *history.Log
	marks          *logfile.TimeIndex
	catalog        *catalog.Catalog
	crashes        *crash.Store
	directory      *discovery.Directory
	examine        func(context.Context) doctor.List
	readConfig     func(file string) (*config.Config, error)
	running        *config.Config
	appliedIngress func() (options config.Ingress, obstacle string)
	tokens         *auth.Tokens
	members        Members
	owners         Owners
	catchUp        func() string
	unsaved        unsavedChanges
	// table is the method table that contains these methods. It is used to call a method on the local node.
	table *rpc.Table
	meter stats.Meter
	// secretReadSlot is a semaphore of size one that is held while the files of secret_env are read.
	secretReadSlot chan struct{}

	authorizeOnPeer func(ctx context.Context, identifier string, action any) error
}

func newOperations(deps Deps) *operations {
	o := &operations{
		sup:             deps.Supervisor,
		cluster:         deps.Cluster,
		scheduler:       deps.Scheduler,
		rollouts:        deps.Rollouts,
		appData:         deps.AppData,
		problems:        deps.Problems,
		domains:         domainSources{certificates: deps.Certificates, traffic: deps.Traffic},
		history:         deps.History,
		catalog:         deps.Catalog,
		crashes:         deps.Crashes,
		directory:       deps.Directory,
		examine:         deps.Examine,
		readConfig:      deps.ReadConfig,
		appliedIngress:  deps.AppliedIngress,
		running:         deps.Running,
		marks:           deps.Marks,
		tokens:          deps.Tokens,
		members:         deps.Members,
		owners:          deps.Owners,
		secretReadSlot:  make(chan struct{}, 1),
		authorizeOnPeer: deps.AuthorizeOnPeer,
		catchUp:         deps.CatchUp,
		unsaved: unsavedChanges{
			list:      deps.UnsavedChanges,
			stored:    deps.StoredChanges,
			hasTokens: deps.HasUnsavedTokens,
		},
	}
	o.nodes = &topology.Router{
		Topology:  newTopology(deps),
		Cluster:   deps.Cluster,
		Scheduler: deps.Scheduler,
		CallLocal: func(ctx context.Context, method string, args []any) (any, error) {
			return o.table.Call(ctx, method, args)
		},
	}
	return o
}

func newTopology(deps Deps) topology.Topology {
	if deps.IsClustered {
		return topology.Clustered(deps.Cluster)
	}
	return topology.Standalone(deps.History)
}

// methods returns the ops.* methods for queries, tokens, logins and jobs.
func (o *operations) methods() []rpc.Method {
	return append(slices.Concat(o.crashMethods(), o.tokenMethods(), o.loginMethods(), o.jobMethods()),
		o.historyMethod(), o.statusMethod(), o.servicesMethod(), o.logsMethod(), o.doctorMethod(), o.planMethod(),
		o.locateMethod(), rpc.Method{
			Name:   "ops.on",
			Doc:    "Call a method on other nodes of the cluster.",
			Access: rpc.Read,
			Params: []rpc.Param{
				{Name: "nodes", Kind: rpc.String, Doc: "nicks of nodes, separated by commas, or all"},
				{Name: "method", Kind: rpc.String, Doc: "full name of the method"},
				{Name: "params", Kind: rpc.Array, Secret: true, Optional: true, Doc: "the parameters of the method"},
				{
					Name:     "timeout",
					Kind:     rpc.Int,
					Optional: true,
					Doc:      "if positive, the seconds after which a node counts as not responding; a slow link extends them",
				},
			},
			Result: rpc.Result{
				Kind: rpc.Array,
				Doc:  "the result from each node, or its fault code and message",
				Type: []ops.NodeAnswer(nil),
			},
			Fn: o.forwardCall,
		})
}

// updateMethods returns the ops.* methods that clients use to apply a changed configuration to the processes.
func updateMethods(deps Deps) []rpc.Method {
	return []rpc.Method{
		{
			Name: "ops.getStaleProcesses",
			Doc: "List the processes that an update would stop, " +
				"because the most recently read configuration removes or changes them.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Array, Doc: "the names of the processes", Type: []string(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				return process.Names(deps.Supervisor.Stale()), nil
			},
		},
		{
			Name:   "ops.getBeginningProcesses",
			Doc:    "List the processes that the daemon starts at startup, according to autostart and restore_state.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Array, Doc: "the names of the processes", Type: []string(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				return process.Names(deps.Supervisor.StartupProcesses()), nil
			},
		},
		{
			Name:   "ops.updateGroup",
			Doc:    "Update a group to the most recently read configuration. Unchanged processes keep running.",
			Access: rpc.Admin,
			Params: []rpc.Param{groupName, {
				Name:     "rolling",
				Kind:     rpc.Boolean,
				Optional: true,
				Default:  false,
				Doc:      "handle one process at a time, and stop at the first failure",
			}},
			Result: rpc.Result{
				Kind: rpc.Array,
				Doc:  "with rolling, the result for each started process; the last one may have failed",
				Type: []ops.ProcessResult(nil),
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				// The update must survive a client disconnect, so that the processes it stops are started
				// again.
				if name := a.String(0); !a.Bool(1) {
					return []ops.ProcessResult{}, faults.WithSubject(name,
						deps.Supervisor.UpdateGroup(rpc.Whole(ctx), name, func() {}))
				}
				list, err := deps.Supervisor.RollGroup(ctx, rpc.Whole(ctx), a.String(0))
				return newPrograms(deps).convertResults(a.String(0), list, err)
			},
		},
	}
}
