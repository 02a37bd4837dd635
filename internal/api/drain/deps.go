package drain

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// Deps holds the dependencies of the methods that drain and remove nodes.
type Deps struct {
	Cluster Cluster
	// Options is the configuration of the cluster.
	Options *cluster.Config
	// Nodes selects the nodes, and passes a call to the Master if only the Master reaches them.
	Nodes      *topology.Router
	Membership Membership
	Voters     Voters
	AppData    AppData
	Rollouts   Rollouts
	// WarnAboutPages returns a warning for each bad front page of the replicas that have moved.
	WarnAboutPages func(ctx context.Context, moved []ops.ProcessChange) []string
	// AdviseOnConflict returns a sentence to append to the failure of a replica beside its spare, or "".
	AdviseOnConflict func(ctx context.Context, r cluster.ReplicaView, failed *cluster.ProcessInfo) string
}

// Cluster is the part of the cluster node that this package uses.
type Cluster interface {
	View() *cluster.View
	Ask(ctx context.Context, r cluster.Request) (any, error)
	Call(ctx context.Context, identifier, method string, args ...any) (any, error)
}

// Membership drains the local node or removes it from its cluster. The changes persist across restarts of the
// daemon.
type Membership interface {
	// Drain makes the cluster move its managed processes off this node until Undrain is called. It returns the
	// processes that were running when the drain began, and the value of cluster.Drain.Attempt. If isForced is true,
	// a replica moves even if its successor fails.
	Drain(ctx context.Context, isForced bool) (processes []string, attempt int, err error)
	// Undrain lets the cluster start processes on this node again. If the node has left the cluster, it
	// rejoins, unless its certificate is revoked.
	Undrain(ctx context.Context) error
	// Leave removes this node from its cluster permanently.
	Leave(ctx context.Context) error
	// HandOverAuthority ensures that the key of the cluster's authority outlasts the removal of a running node.
	HandOverAuthority(ctx context.Context, identifier string) error
	// CheckLeave returns an error if no member could revoke the certificate of this node.
	CheckLeave() error
	// RevokeSelf follows Leave. It revokes the certificate of this node, stops what the cluster gave it, and erases the
	// cluster's keys and secrets. The warnings say what the node keeps. isAskedByPeer leaves it to the calling node to
	// publish the revocation, because that closes the connection of the call.
	RevokeSelf(ctx context.Context, isAskedByPeer bool) (warnings []string)
	// Revoke revokes the certificate of another node, after Voters.RetireVoter. The warnings say what that node keeps.
	Revoke(ctx context.Context, n RemovedNode) (warnings []string, err error)
	// FindRemoved is like [certs.Shared.FindRemoved]. It finds nothing in a cluster without certificates.
	FindRemoved(name string) (removed certs.Member, isRevoked bool)
	// Watch returns a channel that delivers the cluster view after changes. Calling end cancels the
	// subscription.
	Watch() (views <-chan *cluster.View, end func())
}

// RemovedNode describes a node to Membership.Revoke.
type RemovedNode struct {
	Nick string
	// Protocol is the protocol number that the node has last announced, or 0 if this daemon has not seen the node.
	Protocol int
	// HasLeft is true if the node has carried out its removal, and false if it was absent.
	HasLeft bool
}

// Voters protects the majority of the nodes that vote on leases.
type Voters interface {
	// RetireVoter deletes a node from the list of voting nodes. It fails if the majority needs that node.
	RetireVoter(ctx context.Context, nick string) error
	// RebootWarning returns a message if a reboot of these nodes would end a majority that is needed, and "" otherwise.
	RebootWarning(nicks []string) string
}

// AppData protects the files that apps have written.
type AppData interface {
	// CheckDeparture returns an error if a replica that leaves a node would run without a guarded file of its app, and
	// warnings for other written files.
	CheckDeparture(ctx context.Context, app, node string, isForced bool) (warnings []string, err error)
}

// Rollouts protects the stored versions of apps and releases.
type Rollouts interface {
	// HandOverVersions waits until other nodes have copied the versions that only this node keeps. After an error, the
	// node must not leave its cluster.
	HandOverVersions(context.Context) error
}
