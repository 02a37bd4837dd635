package why

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// Deps holds the sources from which an Explainer answers.
type Deps struct {
	Supervisor *supervisor.Supervisor
	Scheduler  Scheduler
	// Nodes reaches the other nodes, which explain their own copies of a process.
	Nodes   *topology.Router
	History *history.Log
	Crashes *crash.Store
	Traffic Traffic
	// ListProblems returns the current problems that the caller of the context may see.
	ListProblems func(context.Context) doctor.List
	// Running is the configuration with which the daemon started.
	Running *config.Config
	// ReadConfig parses a configuration file. An empty name selects the daemon's own file.
	ReadConfig func(file string) (*config.Config, error)
	// CatchUp returns a message while the programs wait for a roll-out that this node has missed, and "" otherwise.
	CatchUp func() string

	// IsClustered is false for a standalone daemon. The remaining fields are then nil.
	IsClustered bool
	Options     *cluster.Config
	Owners      Owners
	// RulesProblems and RulesPaths describe the rules files as they were last read.
	RulesProblems func() *[]rules.Problem
	RulesPaths    func() []string
}

// Scheduler shows the replicas, also on a standalone daemon.
type Scheduler interface {
	View() *cluster.View
}

// Traffic describes the recent requests to the programs that have a domain.
type Traffic interface {
	Recent(ctx context.Context, charted []process.Namespec) func(program process.Namespec) ops.Traffic
}

// Owners describes the leases of processes with the partition policy QUORUM.
type Owners interface {
	List() []ops.Owner
	Ownership(process.Namespec) process.Ownership
	// NoMajority returns a message if this node cannot reach a majority of the voting nodes, and "" otherwise.
	NoMajority() string
}

// An Explainer answers ops.why. It is safe for concurrent use.
type Explainer struct {
	deps Deps
	// configReviewSlot is a semaphore of size one that is held while the configuration files are read.
	configReviewSlot chan struct{}
}

// NewExplainer returns the Explainer of a daemon.
func NewExplainer(deps Deps) *Explainer {
	return &Explainer{deps: deps, configReviewSlot: make(chan struct{}, 1)}
}

// Method returns the RPC method ops.why.
func (x *Explainer) Method() rpc.Method {
	return rpc.Method{
		Name:   "ops.why",
		Doc:    "Explain why a process is in its current state.",
		Access: rpc.Read,
		Params: []rpc.Param{
			{
				Name: "name",
				Kind: rpc.String,
				Doc:  "name of the process, group:name, or in a cluster the nick of a node",
			},
			{Name: "here", Kind: rpc.Boolean, Optional: true, Doc: "query only this node"},
		},
		Result: rpc.Result{
			Kind: rpc.Struct,
			Doc:  "name, state, text, and causes: the history records that led to the state, newest first",
			Type: Why{},
		},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) { return x.explain(ctx, a.String(0), a.Bool(1)) },
	}
}
