package clustering

import (
	"context"
	"net/http"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Deps holds the dependencies that all parts of this package share.
type Deps struct {
	*base.Env
	*base.Hooks
	State   *state.Folder
	History *history.Log
	Actions *actionlog.Recorder
	Gate    *auth.Gate
	// ChildRecords keeps stops for the next daemon, in case this one is killed. It may be nil.
	ChildRecords *leftover.File
	// Joining overrides how the node joins its cluster.
	Joining clusternode.Joining
}

// NodeDeps holds the additional dependencies of the cluster node.
type NodeDeps struct {
	Supervisor *supervisor.Supervisor
	Loader     *configfiles.Loader
	// Port is the first TCP port, which gossip shares with HTTP.
	Port *listener.Split
}

// resources holds the dependencies of this package's parts, and the values that those parts create when they open.
type resources struct {
	Deps
	NodeDeps
	// Cluster is nil for a standalone daemon.
	Cluster *clusternode.Cluster
	// Identity and Secure are nil for a node without a certificate.
	Identity *enroll.Manager
	Secure   *listener.TLSOptions
	// CaughtUp is closed when the cluster may start processes on this node.
	CaughtUp <-chan struct{}

	removal removalState
	// secrets holds a secretsState.
	secrets atomic.Int32
	// storedSuccesses is the content of successesFile. After loadRecords, only saveRecords uses it.
	storedSuccesses cluster.StoredRecords
	// drainAttempts counts the requests of users to drain this node.
	drainAttempts atomic.Int64
}

// NewPlan returns the part that reads the cluster options and the rules files.
func NewPlan(deps Deps) *PlanPart {
	return &PlanPart{sharedState: &sharedState{deps: &resources{Deps: deps}}}
}

// Cluster returns the daemon's cluster, or nil for a standalone daemon.
func (p *PlanPart) Cluster() *clusternode.Cluster { return p.deps.Cluster }

// RemoteStates returns the source of the states of processes on other nodes, or nil for a standalone daemon.
func (p *PlanPart) RemoteStates() supervisor.RemoteStates {
	if p.deps.Cluster == nil {
		return nil
	}
	return p.local
}

// Replicas returns the receiver of the process manager's requests about replicas.
func (p *PlanPart) Replicas() supervisor.ReplicaScheduler { return replicaScheduler{local: p.local} }

// NewIdentity returns the part that manages the node's certificate.
func NewIdentity(plan *PlanPart) *IdentityPart { return &IdentityPart{deps: plan.deps} }

// Certificates returns the manager of the node's certificate, or nil if the node has no certificate.
func (p *IdentityPart) Certificates() *enroll.Manager { return p.deps.Identity }

// TLS returns the TLS settings that use the node's certificate, or nil if the node has no certificate.
func (p *IdentityPart) TLS() *listener.TLSOptions { return p.deps.Secure }

// Members returns the implementation of the RPC methods that add and remove cluster members.
func (p *IdentityPart) Members() api.Members { return members{resources: p.deps} }

// RejectPeers registers the route that rejects requests from cluster nodes. A standalone daemon calls it instead of
// NewNode.
func RejectPeers(hooks *base.Hooks) { hooks.Handle("/cluster/*", base.Peer, http.NotFoundHandler()) }

// NewNode returns the part that creates the cluster node. The plan must have a cluster.
func NewNode(plan *PlanPart, deps NodeDeps) *NodePart {
	plan.deps.NodeDeps = deps
	return &NodePart{sharedState: plan.sharedState}
}

// Place returns the implementation of the RPC methods that drain the node or remove it from the cluster.
func (p *NodePart) Place() drain.Membership { return drainer{resources: p.deps} }

// CheckRestarts returns an error if any running node could not start again with its current files.
func (p *NodePart) CheckRestarts(ctx context.Context) error { return p.checkRestarts(ctx) }

// DelayStarts makes the starts that the cluster requests wait until caughtUp is closed. It must be called before the
// daemon serves requests.
func (p *NodePart) DelayStarts(caughtUp <-chan struct{}) { p.deps.CaughtUp = caughtUp }

// NewMembership returns the part that joins the cluster.
func NewMembership(node *NodePart) *MembershipPart {
	return &MembershipPart{sharedState: node.sharedState}
}
