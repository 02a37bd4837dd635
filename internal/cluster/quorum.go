package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Under the partition_policy QUORUM, leases decide outside this package which copy of a process runs. A further copy is STARTING and Needy while it
// waits for the lease. It takes over when the lease expires, and becomes STOPPED when it finds that the owner is alive.

// waitsForLease reports whether the copy on a node has no child yet.
func (p *proc) waitsForLease(n *node) bool {
	info := p.infos[n]
	return p.rules.Partition == rules.Quorum && info != nil && info.State == process.Starting && info.Needy
}

// leadingCopy returns the node whose copy a start waits for. The process must be up.
func (p *proc) leadingCopy() *node {
	up := p.up()
	return up[max(0, slices.IndexFunc(up, func(n *node) bool { return !p.waitsForLease(n) }))]
}

// followOwner has a start wait for the copy on another node, if its own copy gave way.
func (cmd *command) followOwner() {
	p := cmd.proc
	if s := p.infos[cmd.node].State; p.rules.Partition == rules.Quorum &&
		(s == process.Stopping || s == process.Stopped) && p.state.IsRunning() {
		cmd.node = p.leadingCopy()
		cmd.own = false
	}
}

// loseWaitingCopies gives up the copies that wait on a node which fell silent. They would hold up starts and repairs until gossip loses the node.
func (c *Core) loseWaitingCopies(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if !p.waitsForLease(n) {
				continue
			}
			c.loseProcess(p, n)
			if c.jobEvent(p, n) { // the job places the start again
				c.notLost(p)
			}
		}
	}
}
