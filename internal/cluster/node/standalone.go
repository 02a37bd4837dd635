package node

import "github.com/supvisors/supvisors/internal/cluster"

// A daemon without a cluster schedules its replicas with a Node that has Config.Core.IsStandalone. Such a node is its
// own Master, has no gossip, and knows no processes but replicas.

// IsDormant reports whether the node is standalone and has had no replicated program, setting, update lock or
// request yet. The driver of a dormant node does nothing, and the node must not be frozen.
func (n *Node) IsDormant() bool {
	select {
	case <-n.awake:
		return false
	default:
		return true
	}
}

// beginsDormant reports whether a new node has nothing to do.
func (c *Config) beginsDormant() bool {
	return c.Core.IsStandalone && c.Saved == nil && len(c.Core.Programs) == 0 && len(c.Core.Settings.Records) == 0
}

// tracks reports whether the node sends the state of a local process to the cluster core. A node in a cluster tracks
// every process, and a standalone node tracks only replicas.
func (n *Node) tracks(p LocalProcess) bool { return !n.cfg.Core.IsStandalone || p.Spec.Replica != nil }

// shouldLog reports whether a message of the core belongs in the log. A standalone daemon logs only problems, and
// omits the election that it wins in its first tick.
func (n *Node) shouldLog(e cluster.Log) bool {
	return !n.cfg.Core.IsStandalone || e.Level >= cluster.Warn && !n.LastTick().IsZero()
}
