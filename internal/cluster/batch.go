package cluster

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Reconciling after an event visits all tickets and all nodes, and so do the readers of each new View.
// Starting many processes produces thousands of events, as do the startup, ticks and deploys of a large cluster. The
// Core applies such events immediately, but reconciles only once per batch.
//
// A batch begins with the last reconciliation, so an event after a quiet time is reconciled at once. With many
// replicas, it begins with its first event instead. Their review can take longer than the interval, and every batch
// would then be over before its first event.

const (
	// defaultBatchThreshold is the default for Config.BatchThreshold.
	defaultBatchThreshold = 400
	// batchInterval is the minimum time between two reconciliations of batched events.
	batchInterval = time.Second / 100
	// In a large cluster, that time grows by batchIntervalPerNode for each node. It grows by syncIntervalPerNode during
	// SYNCHRONIZATION, when no sequence waits for the events, and each Report changes the view of every process.
	batchIntervalPerNode = time.Millisecond / 2
	syncIntervalPerNode  = 5 * time.Millisecond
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

// batchEnd returns the earliest time at which batched events are reconciled.
func (c *Core) batchEnd() time.Time {
	perNode := batchIntervalPerNode
	if c.state() == Synchronization {
		perNode = syncIntervalPerNode
	}
	return c.batchBegin.Add(max(batchInterval, time.Duration(len(c.nodes))*perNode))
}

// isBatchable reports whether ev is a routine event of a cluster with many processes or nodes. Failures are never
// batched.
func (c *Core) isBatchable(ev Event) bool {
	switch ev := ev.(type) {
	case LocalProcess:
		return c.isProgress(&ev.Info)
	case LocalRemoved:
		return c.isOneOfManyReplicas(ev.Namespec)
	case OrderReceived:
		if ev.Order.Action.ConcernsReplica() {
			return c.hasManyReplicas()
		}
		return orderVerbs[ev.Order.Action] != "" && !ev.Order.Again && c.batchesChangesOf(ev.Order.Namespec.Group)
	case PeerJoined:
		return c.isRoutineHandshake(ev.Identity.Identifier, InstanceStopped)
	case PeerReport:
		return c.isRoutineHandshake(ev.Report.Identity.Identifier, InstanceChecking)
	case PeerDelta:
		if change := ev.Delta.ModesChange; change != nil {
			return c.hasManyNodes() && c.isRoutineStatus(ev.Identifier, change.Status)
		}
		if ev.Delta.Instance != nil || ev.Delta.Tick != nil || ev.Delta.Replicas.isRoutine() {
			return c.hasManyNodes()
		}
		if ev.Delta.Removed != nil {
			return c.isOneOfManyReplicas(*ev.Delta.Removed)
		}
		return ev.Delta.Process != nil && c.isProgress(ev.Delta.Process)
	}
	return false
}

// isRoutineHandshake reports whether the local node is still collecting the peers of a large cluster, and has the named
// peer in the expected state.
func (c *Core) isRoutineHandshake(identifier string, expected InstanceState) bool {
	n := c.byID[identifier]
	return c.hasManyNodes() && c.state() == Synchronization && n != nil && n.state == expected
}

// isRoutineStatus reports whether the local node may skip a peer's status when a newer status follows immediately. The
// status may be nil. The node must see every state of a Master, and every reason to begin an election.
func (c *Core) isRoutineStatus(sender string, status *Modes) bool {
	master := c.self.modes.Master
	switch {
	case status == nil:
		return true
	case sender == master || sender == status.Master:
		return false
	}
	return c.state() <= Election || status.Master == master
}

// isRoutine reports whether r, which may be nil, has only what every node publishes during a deploy: its programs, its
// installed versions, and the acknowledgment of settings.
func (r *ReplicaReport) isRoutine() bool {
	return r != nil && r.Withdrawn == nil && r.Lineage == nil && r.Settings == nil && r.Budget == nil &&
		r.AppSummary == nil && r.Ingress == nil && r.DataMarks == nil
}

// isProgress reports whether info is a normal start or stop transition, and one of many.
func (c *Core) isProgress(info *ProcessInfo) bool {
	switch info.State {
	case process.Starting, process.Running, process.Stopping, process.Stopped:
		isOneOfManyCopies := info.IsReplica && c.hasManyReplicas()
		return isOneOfManyCopies || c.batchesChangesOf(info.Group)
	}
	return false
}

// batchesChangesOf reports whether the starts and stops of an application are batched. They always are in a large
// application. In a small one, they are batched only while a sequence of that application runs in a cluster with many
// processes. A client that has started or stopped a single process thus finds the result in the next View.
func (c *Core) batchesChangesOf(name string) bool {
	app := c.byApp[name]
	if app == nil {
		return false
	}
	if c.isLarge(name) {
		return true
	}
	return c.hasManyProcesses() && (app.startJob != nil || app.stopJob != nil || c.hasJobOnPeer(app))
}

// hasManyProcesses counts the processes of all applications, because each reconciliation visits all their tickets.
func (c *Core) hasManyProcesses() bool {
	count := 0
	for _, app := range c.apps {
		count += len(app.procs)
		if c.exceedsBatchThreshold(count) {
			return true
		}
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

func (c *Core) hasManyReplicas() bool { return c.exceedsBatchThreshold(c.replicas.replicaCount()) }

func (c *Core) hasManyNodes() bool { return c.exceedsBatchThreshold(len(c.nodes) * len(c.nodes)) }

func (c *Core) exceedsBatchThreshold(n int) bool {
	return n > cmp.Or(c.cfg.BatchThreshold, defaultBatchThreshold)
}

// reconcile runs the state machine and the jobs for all events applied so far, publishes the resulting changes,
// and replies to finished requests.
func (c *Core) reconcile() {
	c.batchBegin = c.now
	for _, app := range c.staleApps {
		c.refreshApplication(app)
	}
	c.staleApps = nil
	c.runStateMachine()
	c.planMissingRequests()
	c.reviewStepClaims()
	c.resumeDelayedRestarts()
	c.replicas.reconcile()
	c.freezer.store()
	c.shareModes()
	c.shareRecords()
	c.saveRecords()
	c.saveAssignments()
	c.recordModes()
	c.replyToFinished()
	c.replyToMissingRequests()
}
