package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Each node handles the start requests of its own clients. If two nodes get the same request at the same
// moment, both start the process before either learns of the other start. With conciliation_strategy USER, that
// conflict would persist although no user intended it, so the nodes that ordered the starts resolve it. With
// any other strategy, the Master resolves it. For a step, stepclaims.go prevents the second start.

// doubleStartWindow is how long a finished start is still checked for a concurrent start by another node.
const doubleStartWindow = time.Second

// watchForDoubleStart keeps a successful start in starter.recent for doubleStartWindow.
func (c *Core) watchForDoubleStart(t *ticket) {
	if c.cfg.Conciliation == rules.ConciliationUser {
		t.deadline = c.now.Add(doubleStartWindow)
		c.starter.recent = append(c.starter.recent, t)
	}
}

// resolveDoubleStarts stops the copies that the local node started at the same time as another node.
func (c *Core) resolveDoubleStarts() {
	if c.cfg.Conciliation != rules.ConciliationUser {
		return
	}
	c.starter.recent = slices.DeleteFunc(c.starter.recent, func(t *ticket) bool {
		return c.now.After(t.deadline) || c.resolveDoubleStart(t)
	})
	for _, t := range c.starter.find(func(t *ticket) bool { return t.hasStarted && len(t.proc.running) > 1 }) {
		if c.resolveDoubleStart(t) {
			c.updateStart(t) // The ticket continues with the copy that stays.
		}
	}
}

// resolveDoubleStart stops the copy that t started if the process is also up on a node with a smaller
// identifier, and reports whether it did. All nodes apply this rule, so they agree on the copy that stays.
func (c *Core) resolveDoubleStart(t *ticket) bool {
	if !t.isOrderedHere || len(t.proc.running) < 2 {
		return false
	}
	up := t.proc.upNodes()
	if len(up) < 2 || !t.proc.isInConflict() || !slices.Contains(up, t.node) {
		return false
	}
	stays := slices.MinFunc(up, byIdentifier)
	if stays == t.node {
		return false
	}
	c.log(Warn, "process %s was started on %s and %s at the same time: it stays on %[2]s", t.proc.ns, stays, t.node)
	c.stopProcess(t.proc, []*node{t.node}, true, Cause{Kind: ByConflict})
	t.node = stays
	t.isOrderedHere = false
	return true
}

// followRemainingCopy moves a ticket to another copy of its process if the copy that it follows is being stopped. If
// three nodes start a process at once, a ticket may have yielded to a copy that has to yield too.
func (t *ticket) followRemainingCopy() {
	if !t.hasStarted || t.isOrderedHere {
		return
	}
	state := t.proc.infos[t.node].State
	if up := t.proc.upNodes(); len(up) > 0 && (state == process.Stopping || state == process.Stopped) {
		t.node = slices.MinFunc(up, byIdentifier)
	}
}

func byIdentifier(a, b *node) int { return cmp.Compare(a.id.Identifier, b.id.Identifier) }
