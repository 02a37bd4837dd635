package cluster

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Reconciling after an event visits all commands and all nodes, and so do the readers of each new View.
// Starting a large application produces thousands of events, as do the startup, ticks and deploys of a large
// cluster. The Core applies such events immediately, but reconciles only once per batch.

const (
	// defaultBatchThreshold is the default for Config.BatchThreshold.
	defaultBatchThreshold = 400
	// batchInterval is the minimum time between two reconciliations of batched events.
	batchInterval = time.Second / 100
)

// IsBatching reports whether the Core has applied events that it has not reconciled yet. The next Timer event
// ends the batch. Until then, View and Save must not be called.
func (c *Core) IsBatching() bool { return c.isBatching }

// NeedsTimer reports whether the caller must end the current batch with a Timer event before passing ev to
// Step.
func (c *Core) NeedsTimer(ev Event) bool {
	_, timer := ev.(Timer)
	return c.isBatching && !timer && !c.isBatchable(ev)
}

// isBatchable reports whether ev is a routine event of a large application or cluster. Failures are never
// batched.
func (c *Core) isBatchable(ev Event) bool {
	switch ev := ev.(type) {
	case LocalProcess:
		return c.isProgress(&ev.Info)
	case LocalRemoved:
		return c.isOneOfManyReplicas(ev.Namespec)
	case OrderReceived:
		if ev.Order.Action.ConcernsReplica() {
			return c.exceedsBatchThreshold(c.replicas.copies)
		}
		return orderVerbs[ev.Order.Action] != "" && !ev.Order.Again && c.isLarge(ev.Order.Namespec.Group)
	case PeerDelta:
		if ev.Delta.Instance != nil || ev.Delta.Tick != nil || ev.Delta.Replicas.isRoutine() {
			return c.exceedsBatchThreshold(len(c.nodes) * len(c.nodes))
		}
		if ev.Delta.Removed != nil {
			return c.isOneOfManyReplicas(*ev.Delta.Removed)
		}
		return ev.Delta.Process != nil && c.isProgress(ev.Delta.Process)
	}
	return false
}

// isRoutine reports whether r, which may be nil, has only what every node publishes during a deploy: its programs, its
// installed versions, and the acknowledgment of settings.
func (r *ReplicaReport) isRoutine() bool {
	return r != nil && r.Withdrawn == nil && r.Lineage == nil && r.Settings == nil && r.Budget == nil &&
		r.Standing == nil && r.Ingress == nil && r.DataMarks == nil
}

// isProgress reports whether info is a normal start or stop transition in a large application.
func (c *Core) isProgress(info *ProcessInfo) bool {
	switch info.State {
	case process.Starting, process.Running, process.Stopping, process.Stopped:
		return c.isLarge(info.Group) || info.IsReplica && c.exceedsBatchThreshold(c.replicas.copies)
	}
	return false
}

// isOneOfManyReplicas reports whether a process is a replica in a large application, which its removal cannot empty.
func (c *Core) isOneOfManyReplicas(name process.Namespec) bool {
	p := c.find(name)
	return p != nil && p.isReplica && c.isLarge(name.Group)
}

func (c *Core) isLarge(name string) bool {
	app := c.byApp[name]
	return app != nil && c.exceedsBatchThreshold(len(app.procs))
}

func (c *Core) exceedsBatchThreshold(n int) bool {
	return n > cmp.Or(c.cfg.BatchThreshold, defaultBatchThreshold)
}

// reconcile runs the state machine and the jobs for all events applied so far, publishes the resulting changes,
// and replies to finished requests.
func (c *Core) reconcile() {
	c.reconciledAt = c.now
	for _, app := range c.staleApps {
		c.refreshApplication(app)
	}
	c.staleApps = nil
	c.runStateMachine()
	c.planMissingRequests()
	c.replicas.reconcile()
	c.storeFrozen()
	c.shareModes()
	c.shareRecords()
	c.recordModes()
	c.replyToFinished()
	c.replyToMissingRequests()
}
