package horizon

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rest/agent"
	"github.com/supvisors/supvisors/rules"
)

// Config holds the options and dependencies of an [Agent]. Supervisor, Bus, Log, Folder, History, Trust and
// Disable are required. In a cluster, Cluster and Membership are required too.
type Config struct {
	Options config.Agent
	// Start is the result of [Initial].
	Start      Start
	Supervisor *supervisor.Supervisor
	Bus        *event.Bus
	Log        *eventlog.Log
	Folder     Folder
	History    History
	Trust      Trust
	// Disable disables or re-enables a program, and persists that across restarts of the daemon.
	Disable func(ctx context.Context, program string, on bool) error

	// Cluster is nil on a standalone node.
	Cluster    Cluster
	Membership Membership
	// Secret is the cluster secret from the configuration.
	Secret string
	// Peers has the host:port addresses of the configured peers.
	Peers []string
	// RuleSet returns the current placement rules, or nil if there are none. Rules returns the rules of one
	// application and its processes in the format of the RPC interface. Both fields may be nil.
	RuleSet func() *rules.Set
	Rules   func(group string) (any, error)

	// Workers returns the status of the daemon's background loops. It may be nil.
	Workers func() agent.Workers
	// Reach returns which peers the last reachability probe reached, by identifier. The function or its result
	// is nil if there was no probe.
	Reach func() map[string]bool
	// Key returns the scope that an API key grants, in constant time. If Key is nil, no key grants access.
	Key func(key string) agent.Scope
	// Signature returns the base64 signature of an application's configuration. It may be nil.
	Signature func(group string) string
	// RPC returns the URL of a node's RPC interface. If RPC is nil, plain HTTP on the node's port is assumed.
	RPC func(cluster.Identity) string
	// VersionOf returns the version of a peer, or "" if it is unknown. VersionOf may be nil.
	VersionOf func(identifier string) string

	// Version is the version of the daemon.
	Version string
	// Started is the start time of the daemon.
	Started time.Time
	Logger  *slog.Logger
}

// Folder persists JSON objects across restarts; *state.Folder implements it. Load returns an error that
// matches fs.ErrNotExist for a missing file.
type Folder interface {
	Load(name string, into any) error
	Save(name string, from any) error
	Path(name string) string
}

// History records the agreements and service instances of this node. None of its methods blocks.
type History interface {
	Agreements() []agent.Agreement
	// Instances returns the runs of the applications. The Agent fills in Definition and StaleEnv of the active
	// runs.
	Instances() []agent.Instance
	// Because records the reason for an imminent stop of a group's processes.
	Because(group string, reason int, text string)
	// Agreement returns the ID of the agreement under which a group runs. Starting returns the ID under which
	// the group would run if it started now. Both return "" if there is none.
	Agreement(group string) (id string, ok bool)
	Starting(group string) string
	// Instance returns the ID of a group's current run, or of the run that would begin if the group started
	// now.
	Instance(group string) string
}

// Trust stores the trusted certificates and keys. For an unknown name, its methods return an error that matches
// fs.ErrNotExist.
type Trust interface {
	Names() ([]string, error)
	Read(name string) ([]byte, error)
	Write(name string, data []byte) error
	Remove(name string) error
}

// Cluster is the subset of the cluster node that an Agent uses. [OfNode] adapts a *node.Node to it.
type Cluster interface {
	View() *cluster.View
	Ask(ctx context.Context, r cluster.Request) (any, error)
	// Watch delivers new views of the cluster until end is called. size is the capacity of the channel.
	Watch(size int) (views <-chan *cluster.View, end func())
}

// Membership lets the node join and leave its cluster.
type Membership interface {
	// Join adds the node to the cluster. On error, for example if the peers have a different secret, the node
	// stays outside.
	Join(context.Context, node.JoinOptions) error
	// Withdraw leaves the cluster, and makes the peers forget the node if forget is true. It returns
	// node.ErrNoMember if the node is not a member.
	Withdraw(ctx context.Context, forget bool) error
	// SetAvailability changes the availability of the node. It does not block, but takes effect before later
	// requests to the cluster.
	SetAvailability(s cluster.Availability)
}

type nodeCluster struct{ *node.Node }

func (n nodeCluster) Watch(size int) (<-chan *cluster.View, func()) {
	w := n.Node.Watch(size)
	return w.C, w.Close
}

// OfNode adapts a cluster node to the [Cluster] interface.
func OfNode(n *node.Node) Cluster { return nodeCluster{Node: n} }

// Agent implements Open Horizon's agent API for this node. Its methods are safe for concurrent use.
type Agent struct {
	cfg         Config
	options     config.Agent
	sup         *supervisor.Supervisor
	cluster     Cluster
	log         *slog.Logger
	settings    settings
	definitions definitions
	// registrationMu serializes changes of the registration.
	registrationMu ctxMutex
	// processMu serializes operations that stop or start processes.
	processMu ctxMutex
	registry  registry
	pattern   atomic.Pointer[foundPattern]

	operations *heartbeat.Operations
}

var _ agent.Agent = (*Agent)(nil)

// New returns an Agent. It fails if the saved state cannot be loaded or updated.
func New(cfg Config) (*Agent, error) {
	cfg.Options.Organization = cmp.Or(cfg.Options.Organization, defaultOrganization)
	cfg.Options.QuiesceTimeout = cmp.Or(cfg.Options.QuiesceTimeout, defaultQuiesce)
	if cfg.Cluster == nil {
		none := newStandalone(cfg.Supervisor.Identifier())
		cfg.Cluster = none
		cfg.Membership = none
	}
	a := &Agent{
		cfg:            cfg,
		options:        cfg.Options,
		sup:            cfg.Supervisor,
		cluster:        cfg.Cluster,
		registrationMu: newCtxMutex(),
		processMu:      newCtxMutex(),
		log:            cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)),
	}
	a.registry.now = cfg.Start.registration
	a.settings.edit = newCtxMutex()
	err := a.finishLeaving()
	if err == nil {
		err = a.loadSettings()
	}
	if err == nil {
		err = a.loadDefinitions()
	}
	if err != nil {
		return nil, fmt.Errorf("agent: %w", err)
	}
	a.operations = heartbeat.NewOperations(a.log)
	return a, nil
}

// Run keeps the service definitions up to date until ctx ends. It then cancels the operations in progress and
// waits for them.
func (a *Agent) Run(ctx context.Context) {
	a.logStartup(ctx)
	a.followGroups(ctx)
	a.Close()
}

// Close cancels the operations in progress and waits for them. It is needed only if Run was not called.
func (a *Agent) Close() { a.operations.Close() }

// ctxMutex is a mutex whose lock method can be canceled through a context.
type ctxMutex chan struct{}

func newCtxMutex() ctxMutex { return make(ctxMutex, 1) }

// lock acquires the mutex and returns the function that releases it. It fails if ctx ends first.
func (t ctxMutex) lock(ctx context.Context) (unlock func(), err error) {
	select {
	case t <- struct{}{}:
		return func() { <-t }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// runLocked runs op while holding the mutex t. The operation continues even if the client disconnects.
func (a *Agent) runLocked(ctx context.Context, t ctxMutex, op func(context.Context) error) error {
	return a.operations.Do(ctx, func(work context.Context) error {
		unlock, err := t.lock(work)
		if err != nil {
			return heartbeat.ErrShuttingDown
		}
		defer unlock()
		return op(work)
	})
}

// nick returns the nickname of this node, which the API uses as the node ID.
func (a *Agent) nick() string { return a.cluster.View().Self.Nick }
