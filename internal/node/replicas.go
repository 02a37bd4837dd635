package node

import "github.com/supvisors/supvisors/internal/cluster"

// SetReplicaPlans replaces the plans of the roll-outs that are under way; see [cluster.LocalReplicaPlans].
func (n *Node) SetReplicaPlans(plans []cluster.ReplicaPlan) {
	n.inbox.put(cluster.LocalReplicaPlans{Plans: plans})
}
