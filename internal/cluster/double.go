package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/rules"
)

// Each node starts what its own clients ask for. Two that are asked for the same thing at the same moment start it twice, before either hears of the
// other. With the conciliation_strategy USER nobody would end that conflict, which no user has made: the starters do. With any other it is the matter
// of the Master.

// doubleLimit is how long after the end of a start another node may tell that it has started the same.
const doubleLimit = time.Second

// mayBeDouble keeps a start that has succeeded for as long as a double may show up.
func (c *Core) mayBeDouble(cmd *command) {
	if c.cfg.Conciliation == rules.ConciliationUser {
		cmd.deadline = c.now.Add(doubleLimit)
		c.fresh = append(c.fresh, cmd)
	}
}

// endDoubles stops what this node has started while others did.
func (c *Core) endDoubles() {
	if c.cfg.Conciliation != rules.ConciliationUser {
		return
	}
	c.fresh = slices.DeleteFunc(c.fresh, func(cmd *command) bool {
		return c.now.After(cmd.deadline) || c.endDouble(cmd)
	})
	for _, j := range c.starter.current {
		for _, cmd := range matching(j.current, func(cmd *command) bool { return cmd.begun }) {
			if c.endDouble(cmd) {
				c.startEvent(j, cmd) // the client waits for the other one
			}
		}
	}
}

// endDouble stops a process where this node has started it, if it is up elsewhere too. The one on the smallest identifier stays, which all see alike.
func (c *Core) endDouble(cmd *command) bool {
	if !cmd.own || len(cmd.proc.running) < 2 {
		return false
	}
	up := cmd.proc.up()
	if len(up) < 2 || !cmd.proc.conflicting() || !slices.Contains(up, cmd.node) {
		return false
	}
	stays := slices.MinFunc(up, byIdentifier)
	if stays == cmd.node {
		return false
	}
	c.log(Warn, "process %s was started on %s and %s at the same time: it stays on %[2]s", cmd.proc.ns, stays, cmd.node)
	c.stopProcess(cmd.proc, []*node{cmd.node}, true, Cause{Why: ByConflict})
	cmd.node = stays
	cmd.own = false
	return true
}

func byIdentifier(a, b *node) int { return cmp.Compare(a.id.Identifier, b.id.Identifier) }
