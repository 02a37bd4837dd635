package node

import (
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
)

// standing is the part that this node takes in its cluster: the one that the daemon wants, or Draining while a user drains the node.
type standing struct {
	mu     sync.Mutex // held while the cluster is told, so that it hears of changes in their order
	wanted cluster.Standing
	drain  *cluster.Drain // nil unless a user drains the node
}

func (s *standing) now() cluster.Standing {
	if s.drain != nil && s.wanted < cluster.Draining {
		return cluster.Draining
	}
	return s.wanted
}

// SetStanding changes the part that a member takes in its cluster. On a node that is none it does nothing; to become one or to end that,
// there are Join and Withdraw.
func (n *Node) SetStanding(s cluster.Standing) {
	if s < cluster.Withdrawn {
		n.changeStanding(func(own *standing) { own.wanted = s })
	}
}

// SetDrained has the cluster move away what it manages here, and start nothing here, whatever SetStanding says meanwhile. What no other node can
// take stays up. nil ends the drain.
func (n *Node) SetDrained(d *cluster.Drain) { n.changeStanding(func(own *standing) { own.drain = d }) }

// Standing returns the part that SetStanding wants.
func (n *Node) Standing() cluster.Standing {
	n.standing.mu.Lock()
	defer n.standing.mu.Unlock()
	return n.standing.wanted
}

func (n *Node) changeStanding(change func(*standing)) {
	s := &n.standing
	s.mu.Lock()
	defer s.mu.Unlock()
	change(s)
	if s.now() >= cluster.Withdrawn {
		return
	}
	spares := cluster.LocalSpares{On: s.drain != nil && s.wanted < cluster.Draining}
	if spares.On { // the Master must not see the node Draining without it
		spares.Drain = s.drain
		n.inbox.put(spares)
	}
	n.inbox.put(cluster.LocalStanding{Standing: s.now()})
	if !spares.On {
		n.inbox.put(spares)
	}
}

// stand makes a standing the wanted one and returns that which the node has with it. It is for the driver, which tells the core.
func (n *Node) stand(wanted cluster.Standing) cluster.Standing {
	n.standing.mu.Lock()
	defer n.standing.mu.Unlock()
	n.standing.wanted = wanted
	return n.standing.now()
}
