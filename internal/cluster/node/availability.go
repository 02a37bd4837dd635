package node

import (
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
)

// availability holds the two inputs that determine this node's cluster.Availability: the value that the daemon
// has set (wanted), and a drain that a user has requested. The drain raises the effective value to at least
// Draining.
type availability struct {
	// mu is held while the events for the core are queued, so that changes arrive in order.
	mu     sync.Mutex
	wanted cluster.Availability
	drain  *cluster.Drain // drain is nil unless a user is draining the node.
}

func (s *availability) effective() cluster.Availability {
	if s.drain != nil && s.wanted < cluster.Draining {
		return cluster.Draining
	}
	return s.wanted
}

// SetAvailability changes the availability of a cluster member. It has no effect on the cluster while the node
// is not a member. Use Join and Withdraw to change the membership itself.
func (n *Node) SetAvailability(s cluster.Availability) {
	if s.IsMember() {
		n.changeAvailability(func(local *availability) { local.wanted = s })
	}
}

// SetDrained starts a user's drain, which overrides SetAvailability: the cluster moves its managed processes
// away from this node and starts none here. Processes that no other node can run keep running. A nil d ends the
// drain.
func (n *Node) SetDrained(d *cluster.Drain) {
	n.changeAvailability(func(local *availability) { local.drain = d })
}

// Availability returns the availability that the daemon has requested, ignoring any drain by a user.
func (n *Node) Availability() cluster.Availability {
	n.availability.mu.Lock()
	defer n.availability.mu.Unlock()
	return n.availability.wanted
}

func (n *Node) changeAvailability(change func(*availability)) {
	s := &n.availability
	s.mu.Lock()
	defer s.mu.Unlock()
	change(s)
	if !s.effective().IsMember() {
		return
	}
	keepUnmovable := cluster.LocalKeepUnmovable{On: s.drain != nil && s.wanted < cluster.Draining}
	// The flag is queued first, because the Master would stop the unmovable processes if it saw the node
	// Draining without the flag.
	if keepUnmovable.On {
		keepUnmovable.Drain = s.drain
		n.inbox.put(keepUnmovable)
	}
	n.inbox.put(cluster.LocalAvailability{Availability: s.effective()})
	if !keepUnmovable.On {
		n.inbox.put(keepUnmovable)
	}
}

// setWantedAvailability stores the requested availability and returns the effective one. The driver calls it
// and passes the result to the core.
func (n *Node) setWantedAvailability(wanted cluster.Availability) cluster.Availability {
	n.availability.mu.Lock()
	defer n.availability.mu.Unlock()
	n.availability.wanted = wanted
	return n.availability.effective()
}
