package leases

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
)

// duration returns the lease duration that is in effect on this node.
func (p *Part) duration() time.Duration {
	if v := p.view.Load(); v != nil && v.Duration != 0 {
		return v.Duration
	}
	return p.deps.Config.Supvisors.LeaseDuration()
}

// cutOffTimeout returns how long the leader may be silent before this node assumes that it is cut off. By default, the
// timeout is longer than a network outage of a few seconds, but expires before the peers count the node as lost.
func (p *Part) cutOffTimeout() time.Duration {
	if options := p.deps.Config.Supvisors; options.OwnershipLease == 0 && options.NodeTimeout == 0 {
		return p.duration() * 3 / 5
	}
	return p.duration() / 2
}

// settleTime returns how long a node delays its jobs after a network partition. The delay begins when the node can
// contact a majority again. No lease has to expire in that time, so the delay does not grow with the default lease.
func (p *Part) settleTime() time.Duration {
	return cmp.Or(p.deps.Config.Supvisors.OwnershipLease, lease.FormerDefault)
}

// followMembers passes the members of the cluster and their releases to the core.
func (d *driver) followMembers() {
	members := map[string]lease.Release{}
	for _, nick := range d.saved.Voters.Nicks {
		members[nick] = lease.UnknownRelease
	}
	if identity := d.deps.Identity; identity != nil {
		var enrolled []string
		for _, m := range identity.Shared().Nodes {
			enrolled = append(enrolled, m.Nick)
			if !m.Removed {
				members[m.Nick] = lease.UnknownRelease
			}
		}
		d.core.SetEnrolled(enrolled)
	}
	for _, i := range d.deps.Cluster.View().Instances {
		isGone := i.DownReason.Kind == cluster.HasLeft || i.DownReason.Kind == cluster.WasRevoked
		if !isGone && i.NickOwner == "" {
			members[i.Nick] = releaseOf(i)
		}
	}
	delete(members, d.deps.Cluster.Nick())
	d.core.SetMembers(members)
}

func releaseOf(i *cluster.InstanceView) lease.Release {
	switch {
	case !hasHandshake(i):
		return lease.UnknownRelease
	case i.Modes.Protocol < cluster.LongLeaseProtocol:
		return lease.OlderRelease
	}
	return lease.CurrentRelease
}
