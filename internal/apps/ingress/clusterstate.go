package ingress

import (
	"slices"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// clusterState is a snapshot of the facts from which every node derives its routes.
type clusterState struct {
	*cluster.View
	// rollouts holds the roll-outs that are running or have a domain. summary also covers the others.
	rollouts []rollout.Rollout
	summary  rolloutSummary
}

func (c clusterState) isRollingOut(app string) bool {
	subject := rollout.NewSubject(rollout.App, app)
	return slices.ContainsFunc(c.rollouts, func(r rollout.Rollout) bool { return r.Subject == subject && !r.Phase.Ended() })
}

// isChangingClaim reports whether a running roll-out adds a name to an app, or removes it.
func (c clusterState) isChangingClaim(app, name string) bool {
	subject := rollout.NewSubject(rollout.App, app)
	return slices.ContainsFunc(c.rollouts, func(r rollout.Rollout) bool {
		return r.Subject == subject && !r.Phase.Ended() &&
			rollout.HasClaim(r.Claims, name) != rollout.HasClaim(r.FromClaims, name)
	})
}

// usesDomains reports whether any node has a program with a domain, or the cluster still keeps certificates.
func usesDomains(v *cluster.View) bool {
	hasWebPrograms := len(v.Programs) > 0 && len(clusterState{View: v}.webPrograms()) > 0
	return hasWebPrograms || v.Settings.Mentions(settings.Certificates, settings.Secret)
}

// webPrograms returns the programs that have a domain in a version that some node offers or runs.
func (c clusterState) webPrograms() (programs []*cluster.ProgramView) {
	isPublished := map[process.Namespec]bool{}
	for _, node := range c.Instances {
		if node.Ingress != nil && isConnected(c.View, node) {
			for _, v := range node.Ingress.Versions {
				isPublished[v.Program] = true
			}
		}
	}
	hasDomain := func(o cluster.Offer) bool { return o.HasDomain }
	for _, p := range c.Programs {
		if isPublished[p.Name] || hasDomain(p.Definition) || slices.ContainsFunc(p.Offers, hasDomain) {
			programs = append(programs, p)
		}
	}
	return programs
}

// webOf returns the domains of the version that a replica runs.
func (c clusterState) webOf(p *cluster.ProgramView, r cluster.ReplicaView) process.Web {
	for _, offer := range p.Offers {
		if offer.Identifier == r.Identifier && offer.Version == r.Info.Replica.Version {
			return offer.Web
		}
	}
	if node := c.Instance(r.Identifier); node != nil && node.Ingress != nil {
		for _, v := range node.Ingress.Versions {
			if v.Program == p.Name && v.Version == r.Info.Replica.Version {
				return v.Web
			}
		}
	}
	return process.Web{}
}

// currentWeb returns the domains of the version in force. The definition lacks them if its node expands the
// option to nothing.
func currentWeb(p *cluster.ProgramView) process.Web {
	for _, offer := range p.Offers {
		if !p.Definition.HasDomain && offer.HasDomain && offer.Version == p.Definition.Version {
			return offer.Web
		}
	}
	return p.Definition.Web
}

// runningReplicas returns all RUNNING processes of a program, including a spare and those that are about to be removed.
// It omits those of a sticky app whose data is not live on their node.
func runningReplicas(p *cluster.ProgramView) []cluster.ReplicaView {
	return slices.DeleteFunc(slices.Concat(p.Replicas, p.Surplus), func(r cluster.ReplicaView) bool {
		return r.Info == nil || r.Info.State != process.Running || !p.Data.Admits(r.Nick)
	})
}

// isDown reports whether it is pointless to wait for a replica. A replica that fails in a roll-out is worth the wait,
// because the rollback brings it back.
func (c clusterState) isDown(p *cluster.ProgramView) bool {
	if p.Data.State == sticky.Lost {
		return true
	}
	if !isMember(c.View, c.Self) { // No Master starts a replica here, and no peer accepts a request.
		return len(runningReplicas(p)) == 0
	}
	isRollingOut := c.isRollingOut(p.Name.Group)
	for _, r := range p.Replicas {
		hasEnded := r.Progress == cluster.ReplicaStuck && r.Info != nil && r.Info.State.IsStopped() && !r.Info.WillRestart
		if !r.IsStopped && (!hasEnded || isRollingOut) {
			return false
		}
	}
	isNew := len(p.Replicas) == 0 && isRollingOut && !p.IsScaled
	return !isNew && len(runningReplicas(p)) == 0
}

func isConnected(v *cluster.View, node *cluster.InstanceView) bool {
	return node == v.Self || node.State == cluster.InstanceRunning || node.State == cluster.InstanceChecked
}

// isResponsive reports whether a node is connected, and has not fallen silent.
func isResponsive(v *cluster.View, node *cluster.InstanceView) bool {
	return isConnected(v, node) && !node.IsSuspected
}

func isMember(v *cluster.View, node *cluster.InstanceView) bool {
	hasLeft := !node.Availability.IsMember() || slices.Contains(v.Self.Modes.Left, node.Identifier)
	return !hasLeft && node.State != cluster.InstanceIsolated && node.NickOwner == ""
}

// peers returns the other members that have published a key. A lost node stays in the list, because its ingress keeps
// sending requests while its daemon hangs. An isolated node stays without its key, so that the requests to it end.
func (c clusterState) peers(addressOf func(identifier string) string) (peers []route.Peer) {
	for _, node := range c.Instances {
		switch {
		case node == c.Self, node.Ingress == nil, len(node.Ingress.PublicKey) == 0, node.NickOwner != "":
		case node.State == cluster.InstanceIsolated:
			peers = append(peers, route.Peer{Node: node.Nick, IsLost: true})
		case isMember(c.View, node) && isMember(c.View, c.Self):
			peers = append(peers, route.Peer{
				Node:        node.Nick,
				Address:     addressOf(node.Identifier),
				Key:         node.Ingress.PublicKey,
				IsLost:      !isConnected(c.View, node) && node.State != cluster.InstanceChecking,
				IsSuspected: node.IsSuspected,
			})
		}
	}
	// A new host may have taken the nick of an isolated one.
	all := slices.Clone(peers)
	return slices.DeleteFunc(peers, func(p route.Peer) bool {
		return p.Key == nil && slices.ContainsFunc(all, func(q route.Peer) bool { return q.Node == p.Node && q.Key != nil })
	})
}
