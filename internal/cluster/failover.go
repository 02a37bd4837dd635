package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// When a process with partition_policy QUORUM should run and is FATAL, it fails over to the next node, provided
// that its strategy is RESTART_PROCESS or its takeover_check has failed. Each node is tried once. After that,
// only nodes that failed the takeover_check are retried, because such a node may catch up on its own. Every
// node tracks the failures, but only the Master acts on them.

const (
	// stableUptime is how long a process must have been RUNNING for its earlier failures to be forgotten.
	stableUptime = 600 * time.Second
	// The pause between two rounds of takeover checks grows by firstCheckPause, up to longestCheckPause.
	firstCheckPause   = 5 * time.Second
	longestCheckPause = 30 * time.Second
)

// failover tracks the attempts to move one failed process to another node. The zero value means that the
// process has not failed.
type failover struct {
	// failedOn lists the identifiers of the nodes on which the process has been FATAL.
	failedOn []string
	// isDue is true if the process has failed on a node since the Master last planned a start.
	isDue bool
	// isSeekingNode is true if a takeover_check has failed since the process was last RUNNING.
	isSeekingNode bool
	// rounds counts how often the takeover checks have been repeated.
	rounds int
	// since is the time of the last failure or planned start.
	since time.Time
}

// hasFailedHere reports whether the process is FATAL for a reason other than the loss or shutdown of its node.
// The receiver may be nil.
func (p *ProcessInfo) hasFailedHere() bool {
	return p != nil && p.State == process.Fatal && p.SpawnErrKind != process.SpawnErrNodeLost && !p.EndsWithNode
}

func (p *ProcessInfo) hasFailedTakeoverCheck() bool {
	return p.hasFailedHere() && p.SpawnErrKind == process.SpawnErrTakeoverCheck
}

// trackFailover updates the failover of a process for a change on a node. Both infos may be nil.
func (c *Core) trackFailover(p *proc, n *node, old, info *ProcessInfo) {
	if p.rules.Partition != rules.Quorum || info == nil || info.Job || info.IsReplica {
		return
	}
	f, identifier := &p.failover, n.id.Identifier
	wasRunning := old != nil && old.State == process.Running && info.State != process.Running
	isRetriedByUser := old.hasFailedHere() && info.State == process.Starting && info.Origin == OriginUser
	switch {
	case isRetriedByUser, wasRunning && info.NowMono-old.StartMono >= seconds(stableUptime):
		*f = failover{}
	case info.State == process.Running:
		f.rounds = 0
		f.isSeekingNode = false
	}
	if info.hasFailedHere() && !old.hasFailedHere() {
		f.failedOn = appendNew(f.failedOn, identifier)
		f.isDue = true
		f.since = c.now
		f.isSeekingNode = f.isSeekingNode || info.hasFailedTakeoverCheck()
		c.failingOver = appendNew(c.failingOver, p)
	}
}

// needsFailover reports whether a process is down after a failure, and the cluster may start it again.
func (c *Core) needsFailover(p *proc) bool {
	if p.rules.Partition != rules.Quorum || len(p.failover.failedOn) == 0 || p.state != process.Fatal {
		return false
	}
	mayMove := p.rules.RunningFailure == rules.RunningFailureRestartProcess || p.failover.isSeekingNode
	// A roll-out handles the failures of its own processes with a rollback.
	return mayMove && c.isDesired(p) && !c.rollingOut.has(p.ns)
}

// failoverNodes returns the nodes that may run a process now, ignoring earlier failures on them.
func (c *Core) failoverNodes(p *proc) []*node {
	return matching(c.eligibleNodes(p), func(n *node) bool { return c.mayRunOn(p, n) })
}

// nextCheckRound returns when the takeover checks of a process are repeated, or the zero time if none has failed.
func (c *Core) nextCheckRound(p *proc) time.Time {
	if !slices.ContainsFunc(c.failoverNodes(p), func(n *node) bool { return p.infos[n].hasFailedTakeoverCheck() }) {
		return time.Time{}
	}
	return p.failover.since.Add(min(time.Duration(p.failover.rounds+1)*firstCheckPause, longestCheckPause))
}

// nextFailover returns the earliest time at which the Master repeats takeover checks, or the zero time.
func (c *Core) nextFailover() (at time.Time) {
	for _, p := range c.failingOver {
		if !c.isMaster() || !c.needsFailover(p) {
			continue
		}
		if next := c.nextCheckRound(p); next.After(c.now) && (at.IsZero() || next.Before(at)) {
			at = next
		}
	}
	return at
}

// failOver starts the failed processes on their next nodes. Only the Master calls it.
func (c *Core) failOver() {
	c.failingOver = slices.DeleteFunc(c.failingOver, func(p *proc) bool {
		return len(p.failover.failedOn) == 0 || c.find(p.ns) != p
	})
	for _, p := range c.failingOver {
		if !c.needsFailover(p) || c.isBeingStarted(p) || c.isBeingRepaired(p.app) {
			continue
		}
		f := &p.failover
		hasFailed := func(n *node) bool { return slices.Contains(f.failedOn, n.id.Identifier) }
		nextRound := c.nextCheckRound(p)
		switch {
		case f.isDue && len(slices.DeleteFunc(c.failoverNodes(p), hasFailed)) > 0:
			c.log(Warn, "process %s is FATAL: it moves to the next instance", p.ns)
			c.planFailover(p, hasFailed)
		case !nextRound.IsZero() && !nextRound.After(c.now):
			f.rounds++
			c.log(Info, "process %s: its takeover_check is tried again", p.ns)
			c.planFailover(p, func(n *node) bool { return hasFailed(n) && !p.infos[n].hasFailedTakeoverCheck() })
		}
	}
}

// planFailover issues the ticket for a process, which must start on a node that is not excluded.
func (c *Core) planFailover(p *proc, isExcluded func(*node) bool) {
	p.failover.isDue = false
	p.failover.since = c.now
	t := newTicket(p, plan.Failover, Cause{Kind: ByFailure})
	t.ignoresExit = true
	for _, n := range matching(c.failoverNodes(p), isExcluded) {
		t.failedOn.add(n, p.infos[n].failureReason())
	}
	c.issue(t)
}

// hasTriedTakeoverCheck reports whether a start has failed the takeover_check on one of its nodes.
func (t *ticket) hasTriedTakeoverCheck() bool {
	return slices.ContainsFunc(t.failedOn, func(r rejection) bool {
		return t.proc.infos[r.node].hasFailedTakeoverCheck()
	})
}

// untriedFilter rejects the nodes on which any start of the job has already failed.
func (j *startJob) untriedFilter(n *node) string {
	for _, t := range j.tickets {
		if reason := triedFilter(t)(n); reason != "" {
			return reason
		}
	}
	return ""
}

// allowedInstances returns the nodes that are up and Serving, have the process enabled, and match its
// identifiers rule.
func (v *View) allowedInstances(p *ProcessView) []*InstanceView {
	var nodes []*InstanceView
	for _, name := range p.Identifiers {
		nodes = append(nodes, v.Resolve(name)...)
	}
	if len(nodes) == 0 {
		nodes = slices.SortedFunc(slices.Values(v.Instances), func(a, b *InstanceView) int {
			return strings.Compare(a.Nick, b.Nick)
		})
	}
	var data sticky.Placement
	if p.IsReplica {
		data = v.DataPlacement(p.Namespec.Group)
	}
	return slices.DeleteFunc(distinct(nodes), func(n *InstanceView) bool {
		info := p.At(n.Identifier)
		isUp := n.State == InstanceRunning || n.State == InstanceChecked
		return !isUp || n.AvailabilityFor(data) != Serving || !data.Admits(n.Nick) || info == nil || info.Disabled
	})
}

// explainFailover describes why a process with partition_policy QUORUM has failed on each node that may run it.
// It returns "" if an untried node remains. A node that is repeating its takeover_check counts as tried.
func (v *View) explainFailover(p *ProcessView) string {
	if p.Rules.Partition != rules.Quorum {
		return ""
	}
	var reasons []string
	hasFailure := false
	hasCheckFailure := false
	isChecking := false
	for _, n := range v.allowedInstances(p) {
		switch info := p.At(n.Identifier); {
		case info.hasFailedHere():
			hasFailure = true
			hasCheckFailure = hasCheckFailure || info.hasFailedTakeoverCheck()
			reasons = append(reasons, n.Nick+": "+info.failureReason())
		case info.WaitKind == process.WaitForTakeoverCheck:
			isChecking = true
			reasons = append(reasons, n.Nick+": its takeover_check is running")
		default:
			return ""
		}
	}
	if !hasFailure || (isChecking && !hasCheckFailure) {
		return ""
	}
	text := "it has failed on every node that may run it (" + strings.Join(reasons, "; ") + ")"
	if hasCheckFailure {
		text += "; the cluster keeps repeating the takeover_check"
	}
	return text
}
