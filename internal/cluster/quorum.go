package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// With partition_policy QUORUM, a lease that is managed outside this package decides which copy of a process
// runs. Any other copy stays STARTING while it waits for the lease. That copy takes over if the lease expires,
// and becomes STOPPED if it finds that the lease owner is alive.

// waitsForLease reports whether the copy on a node is waiting for its lease and has not been spawned yet.
func (p *proc) waitsForLease(n *node) bool {
	info := p.infos[n]
	return p.rules.Partition == rules.Quorum && info != nil && info.State == process.Starting && info.WaitsForOthers
}

// leadingCopy returns the node whose copy a ticket should follow, preferring a copy that is not waiting
// for its lease. The process must be up.
func (p *proc) leadingCopy() *node {
	up := p.upNodes()
	return up[max(0, slices.IndexFunc(up, func(n *node) bool { return !p.waitsForLease(n) }))]
}

// followOwner redirects a ticket to the copy on another node if its own copy has stopped in favor of the
// lease owner.
func (t *ticket) followOwner() {
	p := t.proc
	if s := p.infos[t.node].State; p.rules.Partition == rules.Quorum &&
		(s == process.Stopping || s == process.Stopped) && p.state.IsRunning() {
		t.node = p.leadingCopy()
		t.isOrderedHere = false
	}
}

// loseWaitingCopies treats the copies that wait for a lease on an unresponsive node as lost. Otherwise they
// would block starts and repairs until gossip loses the node.
func (c *Core) loseWaitingCopies(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if !p.waitsForLease(n) {
				continue
			}
			c.loseProcess(p, n)
			// If a job was starting this copy, the job retries the start, so no repair is needed.
			if c.notifyJobs(p, n) {
				c.clearLoss(p)
			}
		}
	}
}
