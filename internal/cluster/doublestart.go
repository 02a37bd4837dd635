package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/rules"
)

// Each node handles the start requests of its own clients. If two nodes get the same request at the same
// moment, both start the process before either learns of the other start. With conciliation_strategy USER, that
// conflict would persist although no user intended it, so the nodes that ordered the starts resolve it. With
// any other strategy, the Master resolves it.

// doubleStartWindow is how long a finished start is still checked for a concurrent start by another node.
const doubleStartWindow = time.Second

// watchForDoubleStart keeps a successful start in recentStarts for doubleStartWindow.
func (c *Core) watchForDoubleStart(cmd *command) {
	if c.cfg.Conciliation == rules.ConciliationUser {
		cmd.deadline = c.now.Add(doubleStartWindow)
		c.recentStarts = append(c.recentStarts, cmd)
	}
}

// resolveDoubleStarts stops the copies that the local node started at the same time as another node.
func (c *Core) resolveDoubleStarts() {
	if c.cfg.Conciliation != rules.ConciliationUser {
		return
	}
	c.recentStarts = slices.DeleteFunc(c.recentStarts, func(cmd *command) bool {
		return c.now.After(cmd.deadline) || c.resolveDoubleStart(cmd)
	})
	for _, j := range c.starter.current {
		for _, cmd := range matching(j.current, func(cmd *command) bool { return cmd.hasStarted }) {
			if c.resolveDoubleStart(cmd) {
				c.updateStart(j, cmd) // The job continues with the copy that stays.
			}
		}
	}
}

// resolveDoubleStart stops the copy that cmd started if the process is also up on a node with a smaller
// identifier, and reports whether it did. All nodes apply this rule, so they agree on the copy that stays.
func (c *Core) resolveDoubleStart(cmd *command) bool {
	if !cmd.isOrderedHere || len(cmd.proc.running) < 2 {
		return false
	}
	up := cmd.proc.upNodes()
	if len(up) < 2 || !cmd.proc.isInConflict() || !slices.Contains(up, cmd.node) {
		return false
	}
	stays := slices.MinFunc(up, byIdentifier)
	if stays == cmd.node {
		return false
	}
	c.log(Warn, "process %s was started on %s and %s at the same time: it stays on %[2]s", cmd.proc.ns, stays, cmd.node)
	c.stopProcess(cmd.proc, []*node{cmd.node}, true, Cause{Kind: ByConflict})
	cmd.node = stays
	cmd.isOrderedHere = false
	return true
}

func byIdentifier(a, b *node) int { return cmp.Compare(a.id.Identifier, b.id.Identifier) }
