package api

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/discovery"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// Image is the binary that the daemon runs, and how it came to it.
type Image struct {
	Version   string
	Commit    string // "" when it is not known
	Path      string
	Since     time.Time // from when it runs
	Upgrades  int       // since the daemon was started
	LastError string    // why the last upgrade failed; "" when it did not
	Rules     string    // what stands for the rules files that are in force; "" for none
}

// ImageInfo is the answer of ops.info.
type ImageInfo struct {
	Version   string  `xmlrpc:"version"`
	Commit    string  `xmlrpc:"commit"`
	Path      string  `xmlrpc:"path"`
	Since     float64 `xmlrpc:"since"` // Unix time
	Upgrades  int     `xmlrpc:"upgrades"`
	LastError string  `xmlrpc:"last_error"`
	Rules     string  `xmlrpc:"rules"` // the same on nodes with the same rules files
}

// UpgradeError says why the daemon does not become another binary.
type UpgradeError struct {
	Kind UpgradeRefusal
	Text string
}

// Error implements error.
func (e *UpgradeError) Error() string { return e.Text }

// UpgradeRefusal is the kind of an UpgradeError.
type UpgradeRefusal int

// The refusals that have a fault of their own.
const (
	BadPath UpgradeRefusal = iota
	NoBinary
	NotExecutable
	BadConfig
	Busy // the upgrade would interrupt work such as a migration
)

var upgradeFaults = [...]int{
	BadPath: rpc.BadArguments, NoBinary: rpc.NoFile, NotExecutable: rpc.NotExecutable, BadConfig: rpc.CantReread,
	Busy: rpc.StillRunning,
}

// opsMethods returns the rows of the ops.* namespace, which no peer has.
func opsMethods(deps Deps) []rpc.Method {
	return append(memberMethods(deps), []rpc.Method{
		{
			Name:   "ops.info",
			Doc:    "Tell which binary the daemon runs, and how its last upgrade went.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "version, commit, path, since, upgrades, last_error, and rules: the same text on nodes with the same rules files",
				Type: ImageInfo{},
			},
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
				i := deps.Image()
				if i.LastError != "" && caller.From(ctx).Programs != "" { // The reason may name other programs.
					i.LastError = "the last upgrade failed; ask an admin for the reason"
				}
				return ImageInfo{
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
			Name:   "ops.upgrade",
			Doc:    "Have the daemon become another binary, without stopping a process. It is true when the checks are passed; ops.info tells how it went.",
			Access: rpc.Admin,
			Params: []rpc.Param{{
				Name:     "path",
				Kind:     rpc.String,
				Optional: true,
				Doc:      "of the binary, absolute; by default the one by which the daemon was started",
			}},
			Result: always,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if err := deps.Upgrade(ctx, a.String(0)); err != nil {
					return nil, err
				}
				return true, nil
			},
		},
	}...)
}

// operations serves the rows that tell what has happened, and why.
type operations struct {
	sup       *supervisor.Supervisor
	cluster   Cluster // nil without one
	history   *history.Log
	marks     *logfile.Marks
	crashes   *crash.Store
	directory *discovery.Directory
	examine   func(context.Context) []doctor.Problem
	read      func(file string) (*config.Config, error)
	running   *config.Config
	tokens    *auth.Tokens
	place     Place
	owners    Owners
	catchUp   func() string // see Deps.CatchUp
	// configured are the nodes of supvisors_list.
	configured []cluster.Identity
	table      *rpc.Table // that the rows are in
	meter      stats.Meter
	// readsSecrets has a token while the files of secret_env are read.
	readsSecrets chan struct{}

	authorizeOnPeer func(ctx context.Context, identifier string, action any) error // see Deps.AuthorizeOnPeer
}

func newOperations(deps Deps) *operations {
	if deps.Examine == nil {
		deps.Examine = func(context.Context) []doctor.Problem { return nil }
	}
	return &operations{
		sup:             deps.Supervisor,
		cluster:         deps.Cluster,
		history:         deps.History,
		crashes:         deps.Crashes,
		directory:       deps.Directory,
		examine:         deps.Examine,
		read:            deps.ReadConfig,
		running:         deps.Running,
		marks:           deps.Marks,
		tokens:          deps.Tokens,
		place:           deps.Place,
		owners:          deps.Owners,
		configured:      deps.Options.Instances,
		readsSecrets:    make(chan struct{}, 1),
		authorizeOnPeer: deps.AuthorizeOnPeer,
		catchUp:         deps.CatchUp,
	}
}

// methods returns the rows.
func (o *operations) methods() []rpc.Method {
	return append(slices.Concat(o.historyMethods(), o.crashMethods(), o.tokenMethods(), o.jobMethods()),
		o.statusMethod(), o.servicesMethod(), o.logsMethod(), o.doctorMethod(), o.planMethod(),
		o.locateMethod(), rpc.Method{
			Name:   "ops.on",
			Doc:    "Call a method on other nodes of the cluster.",
			Access: rpc.Read,
			Params: []rpc.Param{
				{Name: "nodes", Kind: rpc.String, Doc: "nicks of nodes with commas between them, or all"},
				{Name: "method", Kind: rpc.String, Doc: "full name of the method"},
				{Name: "params", Kind: rpc.Array, Secret: true, Optional: true, Doc: "its parameters"},
			},
			Result: rpc.Result{
				Kind: rpc.Array,
				Doc:  "for each node its value, or the code and the text of what went wrong",
				Type: []NodeAnswer(nil),
			},
			Fn: o.on,
		})
}

// updateMethods returns those of them that update processes by the configuration.
func updateMethods(deps Deps) []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.getStaleProcesses",
			Doc:    "Tell which processes an update would stop: the configuration that was read last has not got them, or otherwise.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Array, Doc: "their names", Type: []string(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				return process.Names(deps.Supervisor.Stale()), nil
			},
		},
		{
			Name:   "ops.getBeginningProcesses",
			Doc:    "Tell which processes the daemon starts by itself when it begins: autostart, and with restore_state what users asked for.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Array, Doc: "their names", Type: []string(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				return process.Names(deps.Supervisor.Begins()), nil
			},
		},
		{
			Name:   "ops.updateGroup",
			Doc:    "Make a group what the configuration says that was read last. Processes that are as it says run on.",
			Access: rpc.Admin,
			Params: []rpc.Param{groupName, {
				Name:     "rolling",
				Kind:     rpc.Boolean,
				Optional: true,
				Default:  false,
				Doc:      "one process after the other, and no further than the first that fails",
			}},
			Result: rpc.Result{
				Kind: rpc.Array,
				Doc:  "with rolling, what became of each process that was started; the last one may have failed",
				Type: []ProcessResult(nil),
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if name := a.String(0); !a.Bool(1) { // what was stopped is to start again, whoever has gone
					return []ProcessResult{}, about(name, deps.Supervisor.UpdateGroup(rpc.Whole(ctx), name, func() {}))
				}
				list, err := deps.Supervisor.RollGroup(ctx, rpc.Whole(ctx), a.String(0))
				return (&programs{sup: deps.Supervisor, deps: deps}).results(a.String(0), list, err)
			},
		},
	}
}
