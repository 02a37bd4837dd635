package clustering

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// confirmsReplicaOrder reports whether a node's own view calls for an order about a replica. listed holds the nodes
// that its configuration names, because any host can pose as a discovered node.
func confirmsReplicaOrder(view *cluster.View, listed []cluster.Identity, o cluster.Order) bool {
	self := view.Self.Identifier
	isListed := func(identifier string) bool {
		return slices.ContainsFunc(listed, func(id cluster.Identity) bool { return id.Identifier == identifier })
	}
	for _, p := range view.ProgramsOf(o.Namespec.Group) {
		isOwnDefinition := slices.ContainsFunc(p.Offers, func(offer cluster.Offer) bool {
			return offer.Identifier == self && offer.ReplicaOptions == p.Definition.ReplicaOptions
		})
		if !isOwnDefinition && !isListed(p.Definition.Identifier) {
			continue
		}
		isHeldByUnlisted := false
		for _, r := range p.Replicas {
			if r.Name != o.Namespec {
				continue
			}
			if isDueFor(p, r, self, o) {
				return true
			}
			isHeldByUnlisted = isHeldByUnlisted || r.Identifier != "" && !isListed(r.Identifier)
		}
		isSurplus := slices.ContainsFunc(p.Surplus, func(r cluster.ReplicaView) bool {
			return r.Name == o.Namespec && r.Identifier == self
		})
		if o.Action == cluster.RemoveReplica && isSurplus {
			return !isHeldByUnlisted || view.Self.Availability == cluster.Draining
		}
	}
	return false
}

// isDueFor reports whether the state of a replica that should exist justifies an order to the node self.
func isDueFor(p *cluster.ProgramView, r cluster.ReplicaView, self string, o cluster.Order) bool {
	isHeld := r.Identifier == self && r.Info != nil
	switch o.Action {
	case cluster.AddReplica:
		// The holder is not checked: the Master may notice its loss first, and adding a replica does not start it.
		return o.Assignment != nil && (!p.Options.HasAutoPort || o.Assignment.Port == p.Options.Port+r.Index)
	case cluster.StartReplica:
		return isHeld && !r.IsStopped
	case cluster.RemoveReplica:
		return isHeld && (r.WillMove || r.Progress == cluster.ReplicaChanging && r.Info.State.IsStopped())
	}
	// The node carries out a stored stop by itself.
	return false
}
