package join

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/rpc"
)

// A nodeView has the states of all nodes as one node has last reported them.
type nodeView struct {
	Identifier string  `xmlrpc:"identifier"`
	States     rpc.Map `xmlrpc:"instance_states"`
}

func (v nodeView) hears(identifier string) bool {
	state, _ := v.States.Get(identifier)
	return state == "RUNNING"
}

// checkReached returns an error unless a member has reached the daemon's port. Behind NAT or a firewall, a node
// receives the updates of all members although no member receives the node's updates.
func (h *host) checkReached(ctx context.Context) error {
	var own nodeView
	if err := call(ctx, h.next, "supvisors.get_supvisors_state", &own); err != nil {
		return err
	}
	var all []nodeView
	if err := call(ctx, h.next, "supvisors.get_all_instances_state_modes", &all); err != nil {
		return err
	}
	if !isReached(own, all) {
		return fmt.Errorf("no cluster member has connected to this node. %s", h.adviseOnPort())
	}
	return nil
}

// isReached reports whether this node and at least one peer receive each other's updates. The view of a peer whose
// updates do not arrive may be outdated.
func isReached(own nodeView, all []nodeView) bool {
	return slices.ContainsFunc(all, func(peer nodeView) bool {
		return peer.Identifier != own.Identifier && own.hears(peer.Identifier) && peer.hears(own.Identifier)
	})
}

func (h *host) adviseOnPort() string {
	return fmt.Sprintf("Let the other nodes connect to %s: open TCP port %d in the firewall, or forward it if this host "+
		"is behind NAT", h.enrolledAddress(), h.newcomer.Port)
}

// enrolledAddress returns the address that the cluster has recorded for this node, or else the node's identifier.
func (h *host) enrolledAddress() string {
	for _, member := range h.readShared().Nodes {
		if member.Identifier == h.newcomer.Identifier && member.Address != "" {
			return member.Address
		}
	}
	return h.newcomer.Identifier
}
