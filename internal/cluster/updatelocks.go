package cluster

import (
	"slices"
	"time"
)

// An application holds an update lock on a node to postpone the stops of its processes there. Conciliation, failure
// strategies and restart_application wait up to Config.LockLimit for the lock. A drain waits until it is released.

// holdsUpdateLock reports whether an application holds an update lock on the node.
func (n *node) holdsUpdateLock(application string) bool { return slices.Contains(n.locks, application) }

// lockDeadline returns when a wait for an update lock ends, or noDeadline.
func (c *Config) lockDeadline(began time.Time) time.Time {
	if c.LockLimit <= 0 {
		return noDeadline
	}
	return began.Add(c.LockLimit)
}
