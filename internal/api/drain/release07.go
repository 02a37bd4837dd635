package drain

import (
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// argsForMaster returns the arguments with which ops.drain or ops.remove_node is passed to the Master. Release 0.7 lacks
// the last parameter, repeat_steps, and repeats steps with a warning.
func (d *drainer) argsForMaster(a rpc.Args) rpc.Args {
	if master := d.deps.Cluster.View().Master(); master != nil && master.Modes.Protocol == cluster.PreviousProtocol {
		return a[:len(a)-1]
	}
	return a
}

// warningsOfRemoval returns the warnings with which a node has answered ops.remove_node. Release 0.7 says that its
// certificate stays valid, so Membership.Revoke replaces its warnings.
func warningsOfRemoval(n *cluster.InstanceView, response ops.NodeChange) []string {
	if n.Modes.Protocol == cluster.PreviousProtocol {
		return nil
	}
	return response.Warnings
}
