package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// stopUnseenDuplicates stops local processes that also run on nodes which cannot reach the local node. The
// Master does not see the local copy, so it would never resolve that conflict.
func (c *Core) stopUnseenDuplicates() {
	if c.cfg.Conciliation == rules.ConciliationUser || c.self.problem == "" || c.masterNode().seesRunning(c.self) {
		return
	}
	for _, p := range c.conflicts() {
		elsewhere := func(n *node) bool {
			return n != c.self && !n.seesRunning(c.self) && p.infos[n].State == process.Running
		}
		if up := p.upNodes(); slices.Contains(up, c.self) && slices.ContainsFunc(up, elsewhere) && !c.hasJob(p.app) {
			c.log(Warn, "process %s also runs on a node that cannot reach this one: stopping the local copy", p.ns)
			c.stopProcess(p, []*node{c.self}, true, Cause{Kind: ByConflict})
		}
	}
	c.runJobs()
}
