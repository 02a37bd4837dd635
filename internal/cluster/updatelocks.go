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

func (c *Core) handleLocalLocks(applications []string) {
	if slices.Equal(applications, c.self.locks) {
		return
	}
	locks := slices.Clone(applications)
	c.self.locks = slices.Clone(locks)
	c.share(Delta{Locks: &locks})
	c.touchNode(c.self)
}
