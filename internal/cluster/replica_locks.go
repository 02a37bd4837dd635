package cluster

import (
	"maps"
	"time"
)

// This file makes the stops of replicas wait for update locks. See updatelocks.go.

// lockWaits holds, for each node, when the stops of a program's replicas began to wait for its update lock.
type lockWaits map[*node]time.Time

func (w lockWaits) forgetReleased(application string) {
	maps.DeleteFunc(w, func(n *node, _ time.Time) bool { return !n.holdsUpdateLock(application) })
}

// lockState says what an update lock means for the stop of a replica.
type lockState int

const (
	lockFree    lockState = iota
	lockAwaited           // The stop has to wait.
	lockOverdue           // The lock is still held after Config.LockLimit.
)

// awaitLock begins or continues the wait for the update lock of a program's application on a node.
func (s *replicaScheduler) awaitLock(waits lockWaits, p *program, n *node) lockState {
	if !n.holdsUpdateLock(p.name.Group) {
		return lockFree
	}
	now := s.core.currentTime()
	if waits[n].IsZero() {
		waits[n] = now
		s.core.log(Info, "stop of %s on %s waits: application %s holds an update lock", p.name, n, p.name.Group)
	}
	deadline := s.cfg.lockDeadline(waits[n])
	if !deadline.IsZero() && !deadline.After(now) {
		return lockOverdue
	}
	s.wake(p, deadline)
	return lockAwaited
}

// isDuplicateLocked reports whether the removal of a second copy has to wait for an update lock. An exclusive
// replica must never run twice, so no lock protects it.
func (s *replicaScheduler) isDuplicateLocked(l *layout, h *replicaCopy) bool {
	return h.info.PID != 0 && !h.isLeaving && !l.options.IsExclusive &&
		s.awaitLock(l.lockWaits, l.program, h.node) == lockAwaited
}
