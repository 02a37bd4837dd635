package clusternode

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/hlc"
	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// Scheduler is the cluster core that places replicas and stores their desired state. Every daemon has one. That of a
// standalone daemon has a single node, whose nick is the daemon's node name, and knows no processes but replicas.
type Scheduler interface {
	// View returns the current state. It is never nil.
	View() *cluster.View
	// Watch subscribes to the views. Up to size views are buffered for the reader.
	Watch(size int) *node.Watch
	// Ask submits a request and waits for the reply; see [node.Node.Ask].
	Ask(context.Context, cluster.Request) (any, error)
	// AwaitSecrets waits for the secrets of the peers; see [node.Node.AwaitSecrets].
	AwaitSecrets(ctx context.Context, isReady func(*cluster.View) bool) error
	// CommandClock returns the hybrid clock that orders the commands of users.
	CommandClock() *hlc.Clock
	// SetReplicaPlans replaces the plans of the roll-outs that are under way. It never blocks.
	SetReplicaPlans([]cluster.ReplicaPlan)
	// SetAppSummary reports the apps that the roll-outs of this node have. It never blocks.
	SetAppSummary(identity.AppSummary)
	// SetIngress publishes the key and the domains of this node's ingress. It never blocks.
	SetIngress(cluster.IngressReport)
	// SetDataMark publishes the mark that this node has stored for an app. The zero Mark removes it. It never blocks.
	SetDataMark(app string, mark sticky.Mark)
	// Locked replaces the list of the applications that hold an update lock on this node. It never blocks.
	Locked(applications []string)
}
