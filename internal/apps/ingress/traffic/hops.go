package traffic

import (
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

const (
	// minOutage is how long hops to a peer must keep failing. It exceeds the time that a restart of its ingress takes.
	minOutage = 4 * time.Second
	// outageMemory is how long an outage is remembered without another hop.
	outageMemory = 2 * time.Minute
)

// An outage has the times of the hops that have failed since a peer was last reached.
type outage struct{ first, last time.Time }

// outages has an entry for each peer that is neither lost nor suspected.
type outages map[string]outage

func (o outages) withPeers(peers []route.Peer) outages {
	next := outages{}
	for _, peer := range peers {
		if !peer.IsLost && !peer.IsSuspected {
			next[peer.Node] = o[peer.Node]
		}
	}
	return next
}

func (o outages) add(now time.Time, hop route.HopResult) {
	switch known, isPeer := o[hop.Node]; {
	case !isPeer:
	case hop.IsReached:
		o[hop.Node] = outage{}
	case now.Sub(known.last) > outageMemory:
		o[hop.Node] = outage{first: now, last: now}
	default:
		o[hop.Node] = outage{first: known.first, last: now}
	}
}

// UnreachablePeers returns the nodes to whose ingress requests cannot be passed, with the time of the first failure.
func (r *Recorder) UnreachablePeers() map[string]time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	since := map[string]time.Time{}
	for node, o := range r.outages {
		if o.last.Sub(o.first) >= minOutage && time.Since(o.last) <= outageMemory {
			since[node] = o.first
		}
	}
	return since
}
