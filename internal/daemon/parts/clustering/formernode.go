package clustering

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
)

// A node that has left its cluster for good does not learn which tokens are revoked. It therefore refuses the
// cluster's tokens until it joins again, whichever API has made it leave or join. A node that is only unregistered
// has not left for good: like a node that is down, it gets the revocations when it returns.

// refuseTokens makes the node refuse the tokens that exist now, also after a restart.
func (p drainer) refuseTokens() {
	now := time.Now()
	p.Gate.Detach(now)
	p.keepLeft(now)
}

// acceptTokens undoes refuseTokens after a join, unless the node knows that it is excluded or must leave.
func (p drainer) acceptTokens() {
	if p.Identity != nil && (p.Identity.ExclusionReason() != nil || p.Identity.MustLeave()) {
		return
	}
	p.Gate.Attach()
	p.keepLeft(time.Time{})
}

// restoreTokenRefusal runs when the daemon starts. It refuses the cluster's tokens again if the node has left for good
// and has not joined since.
func (p drainer) restoreTokenRefusal(r availabilityRecord) {
	left := r.leftAt(p.Joining)
	isUnregistered := p.Joining.Availability == cluster.Withdrawn
	switch {
	case !r.Removed && !isUnregistered:
		left = time.Time{}
	case left.IsZero() && p.Identity != nil && p.Identity.IsRemoved():
		left = cmp.Or(p.Joining.Since, time.Now())
	}
	if !left.IsZero() {
		p.Gate.Detach(left)
	}
	p.keepLeft(left)
}

// keepLeft stores availabilityRecord.Left.
func (p drainer) keepLeft(left time.Time) {
	if r := p.load(); !r.Left.Equal(left) {
		r.Left = left
		p.State.Keep(availabilityFile, r)
	}
}

// leftAt returns when the node left its cluster for good, or the zero time.
func (r availabilityRecord) leftAt(joining clusternode.Joining) time.Time {
	// Releases up to 0.6 did not store Left. To remove a node with the agent API, they unregistered it and then stored
	// only Since, which they kept after a new registration. So Since is the time of a removal only if the node is
	// unregistered, and its registration has not changed since then.
	endsRegistration := joining.Availability == cluster.Withdrawn && !r.Drained && !r.Since.Before(joining.Since)
	if r.Left.IsZero() && (r.Removed || endsRegistration) {
		return r.Since
	}
	return r.Left
}
