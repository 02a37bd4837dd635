package discovery

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// Snapshot holds the service endpoints that a node knows at one moment, and records where that knowledge may be
// incomplete. It is read-only.
type Snapshot struct {
	Services Services
	// Address is the IP address at which clients reach this node.
	Address string
	// Unheard holds the sorted nicknames of the peers that this node cannot reach, and that are not known to be
	// down.
	Unheard []string
	// Suspected holds the nicknames of the peers that are silent, but not lost yet. Services keeps their endpoints,
	// because a change of a template reloads or restarts a program.
	Suspected []string
	// Doubtful holds the services that the unreachable peers offered when this node last had contact with them.
	Doubtful map[string]bool
	// HasStrangers is true if the cluster may contain a peer that has never sent its state to this node. Such a
	// peer could offer any service.
	HasStrangers bool
}

// IsComplete reports whether every peer is either reachable or known to be down.
func (s *Snapshot) IsComplete() bool { return len(s.Unheard) == 0 && !s.HasStrangers }

// MayLack reports whether a service may have endpoints that are not in the snapshot.
func (s *Snapshot) MayLack(service string) bool {
	_, isConfigured := s.Services[service]
	return s.HasStrangers || s.Doubtful[service] || !isConfigured && !s.IsComplete()
}

// IsUnknown reports whether a service has no known endpoints, but may have some on unreachable peers.
func (s *Snapshot) IsUnknown(service string) bool {
	return len(s.Services[service]) == 0 && s.MayLack(service)
}

// PreferResponsive returns the endpoints that are not on suspected peers, or all if that leaves none.
func (s *Snapshot) PreferResponsive(endpoints []Endpoint) []Endpoint {
	isSuspected := func(e Endpoint) bool { return slices.Contains(s.Suspected, e.Node) }
	if responsive := slices.DeleteFunc(slices.Clone(endpoints), isSuspected); len(responsive) > 0 {
		return responsive
	}
	return endpoints
}

// Equal reports whether two snapshots lead to the same answers about services. It ignores Suspected.
func (s *Snapshot) Equal(other *Snapshot) bool {
	return maps.EqualFunc(s.Services, other.Services, slices.Equal) && slices.Equal(s.Unheard, other.Unheard) &&
		maps.Equal(s.Doubtful, other.Doubtful) && s.HasStrangers == other.HasStrangers
}

// WithLastKnown returns the services of the snapshot. A service for which IsUnknown is true keeps those
// endpoints from earlier that are on unreachable peers.
func (s *Snapshot) WithLastKnown(earlier Services) Services {
	if s.IsComplete() {
		return s.Services
	}
	all := maps.Clone(s.Services)
	for name, endpoints := range earlier {
		if s.IsUnknown(name) {
			all[name] = slices.DeleteFunc(slices.Clone(endpoints), func(e Endpoint) bool {
				return !slices.Contains(s.Unheard, e.Node)
			})
		}
	}
	return all
}

func isConnected(n *cluster.InstanceView) bool {
	return n.State == cluster.InstanceRunning || n.State == cluster.InstanceChecked
}

func (s *Snapshot) markUnresponsive(nick string) {
	if i, found := slices.BinarySearch(s.Unheard, nick); !found {
		s.Unheard = slices.Insert(s.Unheard, i, nick)
	}
}

// findUnresponsive sets s.Unheard, s.Suspected and s.HasStrangers from the cluster view. A node that has withdrawn
// from its cluster expects no peers.
func (s *Snapshot) findUnresponsive(v *cluster.View) {
	if !v.Self.Availability.IsMember() {
		return
	}
	var witnesses []*cluster.InstanceView
	for _, n := range v.Instances {
		if n != v.Self && isConnected(n) {
			witnesses = append(witnesses, n)
		}
		if n.IsSuspected {
			s.Suspected = append(s.Suspected, n.Nick)
		}
	}
	for _, n := range v.Instances {
		if n != v.Self && !isConnected(n) && !isGone(v, n, witnesses) {
			s.markUnresponsive(n.Nick)
			s.HasStrangers = s.HasStrangers || n.TickAt.IsZero()
		}
	}
	if v.Self.Modes.Discovery && v.Self.Modes.State < cluster.Distribution && len(v.Instances) == 1 {
		s.HasStrangers = true // The node is still looking for its first peer.
	}
}

// isGone reports whether an absent peer has shut down cleanly, or the reachable peers (the witnesses) have lost
// it too. Without a witness, this node itself may be cut off from the cluster.
func isGone(v *cluster.View, n *cluster.InstanceView, witnesses []*cluster.InstanceView) bool {
	if n.DownReason.IsPlanned() || slices.Contains(v.Self.Modes.Left, n.Identifier) {
		return true
	}
	isConfirmed := false
	for _, w := range witnesses {
		state := w.Modes.Instances[n.Identifier]
		if state == cluster.InstanceRunning || state == cluster.InstanceChecked {
			return false
		}
		// A node that has just started may not have been in contact with the peer yet, so its view does not count.
		isConfirmed = isConfirmed || !n.TickAt.IsZero() || w.Modes.State > cluster.Synchronization
	}
	return isConfirmed
}
