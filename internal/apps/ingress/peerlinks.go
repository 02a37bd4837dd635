package ingress

import "github.com/supvisors/supvisors/internal/cluster"

// peerLinks counts how many of the connected peers reach each node. It reads the links of a peer only when that peer
// has changed, because the number of links grows with the square of the number of nodes. The zero value is ready to
// use.
type peerLinks struct {
	// counted holds the peers whose links are in reachedBy.
	counted map[*cluster.InstanceView]bool
	// reachedBy has the counts by identifier. A peer does not count for itself.
	reachedBy map[string]int
}

// update brings the counts in line with a view.
func (l *peerLinks) update(v *cluster.View) {
	if l.counted == nil {
		l.counted = map[*cluster.InstanceView]bool{}
		l.reachedBy = map[string]int{}
	}
	for peer := range l.counted {
		if v.Instance(peer.Identifier) != peer {
			delete(l.counted, peer)
			l.addLinks(peer, -1)
		}
	}
	for _, peer := range v.Instances {
		if peer != v.Self && !l.counted[peer] && isConnected(v, peer) {
			l.counted[peer] = true
			l.addLinks(peer, 1)
		}
	}
}

func (l *peerLinks) addLinks(peer *cluster.InstanceView, weight int) {
	for identifier, state := range peer.Modes.Instances {
		isReached := state == cluster.InstanceRunning || state == cluster.InstanceChecked
		if !isReached || identifier == peer.Identifier {
			continue
		}
		l.reachedBy[identifier] += weight
		if l.reachedBy[identifier] == 0 {
			delete(l.reachedBy, identifier)
		}
	}
}

// isLostToPeer reports whether some connected peer does not reach a node of the last view.
func (l *peerLinks) isLostToPeer(node *cluster.InstanceView) bool {
	others := len(l.counted)
	if l.counted[node] {
		others--
	}
	return l.reachedBy[node.Identifier] < others
}
