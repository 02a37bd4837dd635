package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// A process that is down becomes due when a node that may run it returns, or creates it in an update. The Master then
// issues one ticket for the process, so nothing is retried in a loop. Every node marks the due processes, because any
// node may become the next Master.

// downtime holds what has happened to a process since it last ran. Each start resets it to the zero value.
type downtime struct {
	// IsDue is true until the Master has decided whether to start the process.
	IsDue bool `json:"due,omitempty"`
	// IsCreated is true if an update has made the process due, and not only the return of a node.
	IsCreated bool `json:"created,omitempty"`
	// IsRunForgotten is true if the node of the last run has restarted, or has removed the process. The reports of
	// the other nodes describe earlier runs, so they do not explain why the process is down.
	IsRunForgotten bool `json:"run_forgotten,omitempty"`
	// RemovedFrom is the identifier of the node of the last run if that node has removed the process, or "".
	RemovedFrom string `json:"removed_from,omitempty"`
	// ForgottenBy is the identifier of the node of the forgotten run.
	ForgottenBy string `json:"forgotten_by,omitempty"`
	// WasStopped is true if a user had stopped the forgotten run, so that it did not end with its node.
	WasStopped bool `json:"was_stopped,omitempty"`
	// WasAwaitingStart is true if a user had stopped the forgotten run and had also asked for a new start, as in a
	// restart.
	WasAwaitingStart bool `json:"was_awaiting_start,omitempty"`
	// Args holds the extra arguments of the forgotten run.
	Args string `json:"args,omitempty"`
	// PredecessorsAtFailure is nil unless the local node has seen the process fail as a step; see prematuresteps.go.
	PredecessorsAtFailure *int `json:"predecessors_at_failure,omitempty"`
	// IsPremature is true if the Master has found that the failure came too early to count.
	IsPremature bool `json:"premature,omitempty"`
}

// trackDowntime updates the downtime of a process before a node's new status is stored. Both infos may be nil.
func (c *Core) trackDowntime(p *proc, n *node, old, info *ProcessInfo) {
	switch {
	case info != nil && info.State.IsRunning():
		p.downtime = downtime{}
	case info != nil && !neverStarted(info):
		// A node that was unreachable may report a run that is later than the forgotten one.
		if p.downtime.IsRunForgotten && info.Change > p.changeCount() {
			p.downtime.IsRunForgotten = false
			p.downtime.ForgottenBy = ""
			p.downtime.WasStopped = false
			p.downtime.WasAwaitingStart = false
		}
		if old != nil && old.State.IsRunning() && info.crashed() {
			c.noteStepFailure(p)
		}
	case p.hasOwnCopy():
	case old == nil:
		if slices.Contains(n.modes.Updating, p.app.name) && (slices.Contains(c.eligibleNodes(p), n) || c.isStopUndone(p)) {
			c.markDue(p)
			p.downtime.IsCreated = true
		}
	case !p.downtime.IsRunForgotten && !neverStarted(old) && old == c.latestInfo(p) && !old.isClusterStop():
		p.downtime.IsRunForgotten = true
		p.downtime.ForgottenBy = n.id.Identifier
		p.downtime.WasStopped = c.isStoppedByUser(p)
		p.downtime.WasAwaitingStart = old.isUserStop() && !p.downtime.WasStopped
		p.downtime.Args = old.ExtraArgs
		if info == nil {
			p.downtime.RemovedFrom = n.id.Identifier
		}
	}
}

// isSuperseded reports whether a process has failed or was stopped on the local node, and has run elsewhere since.
func (c *Core) isSuperseded(p *proc) bool {
	own := p.infos[c.self]
	if own == nil || !p.isManaged() {
		return false
	}
	if !own.crashed() && !own.isClusterStop() {
		return false
	}
	last := c.latestInfo(p)
	if p.hasOwnCopy() || p.downtime.IsRunForgotten {
		return true
	}
	return last != own && !last.isClusterStop()
}

// mergeSuperseded applies Report.Superseded. A restart makes the local node forget its runs. Only a peer's report then
// shows that these processes have run since their last known failure or stop.
func (c *Core) mergeSuperseded(n *node, names []process.Namespec) {
	for _, ns := range names {
		if p := c.find(ns); p != nil && !p.hasOwnCopy() && c.latestInfo(p) == p.infos[n] {
			p.downtime.IsRunForgotten = true
			c.touchProcess(p)
		}
	}
}

// markDueOn marks the processes that a node may run, because the node accepts processes again. It leaves out those that
// have not waited for a node.
func (c *Core) markDueOn(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if !p.downtime.IsDue && p.isEnabledOn(n) && slices.Contains(c.eligibleNodes(p), n) && !c.hasIdledBeside(p, n) {
				c.markDue(p)
			}
		}
	}
}

// hasIdledBeside reports whether a process is stopped although a node other than n could have taken it all along, as
// after a halted sequence. It returns false until the local node has reached OPERATION, because a node that has just
// started does not know the history.
func (c *Core) hasIdledBeside(p *proc, n *node) bool {
	if !c.self.modes.HasOperated || !p.isManaged() || p.ownState() != process.Stopped || p.downtime.IsRunForgotten {
		return false
	}
	if c.cfg.RestoresState && p.app.rules.StartSequence <= 0 && p.neverStarted() {
		// A node that has booted alone treats every step as pinned, because no other node could run the step. The node
		// may therefore have refused a start that restore_state asked for.
		return false
	}
	d := c.describeProcess(p)
	isIdle := (d.Phase == plan.PhaseUnstarted || d.Phase == plan.PhaseStopped) && !d.IsGivenUp
	return isIdle && slices.ContainsFunc(d.Nodes, func(identifier string) bool {
		return identifier != n.id.Identifier && c.runningFilter(c.byID[identifier]) == ""
	})
}

func (c *Core) markDue(p *proc) {
	if p.isManaged() && !p.hasOwnCopy() {
		p.downtime.IsDue = true
		c.hasDueProcesses = true
	}
}

func (p *proc) isDue() bool { return p.downtime.IsDue }

func (d *downtime) clearDue() {
	d.IsDue = false
	d.IsCreated = false
}

// hasFailedByItself reports whether the last run of a process, whose status is last, has failed on a node that still
// reports the failure. The failure of a premature step does not count.
func (p *proc) hasFailedByItself(last *ProcessInfo) bool {
	return last.crashed() && !last.HasEndedWithNode() && !p.downtime.IsRunForgotten && !p.downtime.IsPremature
}

// HasEndedWithNode reports whether the process is down because its node was lost or is shutting down.
func (p *ProcessInfo) HasEndedWithNode() bool {
	return p.SpawnErrKind == process.SpawnErrNodeLost || p.EndsWithNode
}

func (p *ProcessInfo) isClusterStop() bool {
	return p.State == process.Stopped && p.Origin == OriginCluster && !p.EndsWithNode
}
