package cluster

import "slices"

// A node of Python Supvisors cannot join this cluster, and runs the same applications under a Master of its own. A
// starting node therefore waits in SYNCHRONIZATION while one of its listed peers runs the Python Supervisor.

// PythonPeers lists the peers on whose ports the Python Supervisor answers. Each event replaces the previous list.
type PythonPeers struct{ Identifiers []string }

func (PythonPeers) event() {}

// pythonNodes is what the local node knows about the peers that run the Python Supervisor.
type pythonNodes struct {
	identifiers []string
	// isIgnored is true once a user has ended the wait with end_sync.
	isIgnored bool
}

func (c *Core) handlePythonPeers(ev PythonPeers) {
	for _, identifier := range ev.Identifiers {
		if n := c.byID[identifier]; n != nil && !slices.Contains(c.python.identifiers, identifier) {
			c.log(Error, "%s runs the Python Supervisor, so this node forms no cluster until that daemon has ended", n.id.Nick)
		}
	}
	c.python.identifiers = ev.Identifiers
}

// awaitsPythonNode reports whether a Python node keeps the local node in SYNCHRONIZATION. It does not if other nodes
// already have a Master, because the wait would then protect nothing.
func (c *Core) awaitsPythonNode() bool {
	return len(c.python.identifiers) > 0 && !c.python.isIgnored && !c.hasEstablishedCluster()
}
