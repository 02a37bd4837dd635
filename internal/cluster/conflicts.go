package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A process of a managed application that is up on more than one node is a conflict, unless it has a schedule: each node runs that by itself, and each run
// ends by itself. The lease of a process under QUORUM decides which copy stays, so the Master does not conciliate it;
// see duplicates.go.

// conflicting reports whether a process is up where it should not be.
func (p *proc) conflicting() bool {
	if len(p.running) < 2 || !p.app.rules.Managed || p.rules.Partition == rules.Quorum {
		return false
	}
	for _, info := range p.infos {
		if info.Job {
			return false
		}
	}
	return true
}

func (c *Core) conflicts() (list []*proc) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.conflicting() {
				list = append(list, p)
			}
		}
	}
	return list
}

// InConflict reports whether a process of the application is up on more nodes than it should be.
func (a *ApplicationView) InConflict(p *ProcessView) bool {
	if p.Duplicates != nil {
		return true
	}
	if len(p.Running) < 2 || !a.Rules.Managed || p.Rules.Partition == rules.Quorum {
		return false
	}
	for _, at := range p.Infos {
		if at.Info.Job {
			return false
		}
	}
	return true
}

// A node that was halted or cut off comes back with its programs, which the cluster has started elsewhere meanwhile. No user has made that conflict, so with
// the conciliation_strategy USER the cluster ends it as well: the process that has been up for longest stays, as it has the data.

// surplus returns where the cluster has started further copies of a process without a user.
func (c *Core) surplus(p *proc) []*node {
	up := p.up()
	if len(up) < 2 {
		return nil
	}
	longest := 0.0
	for _, n := range up {
		longest = max(longest, c.uptime(p, n))
	}
	// what began at about the same time may be a double, of which endDouble keeps the one on the smallest identifier
	alike := slices.DeleteFunc(slices.Clone(up), func(n *node) bool {
		return c.uptime(p, n) < longest-2*seconds(doubleLimit)
	})
	stays := slices.MinFunc(alike, byIdentifier)
	return slices.DeleteFunc(up, func(n *node) bool { return n == stays || !p.infos[n].ByCluster })
}

// endSurplus leaves the conflicts to the user, except for copies that the cluster has started.
func (c *Core) endSurplus(p *proc) {
	if on := c.surplus(p); len(on) > 0 {
		c.stopProcess(p, on, true, Cause{Why: ByConflict})
	}
}

// conciliateAgain takes up conflicts that have come since, and those that did not go away, unless they are the user's matter.
func (c *Core) conciliateAgain() {
	again := func(p *proc) bool {
		return !slices.Contains(c.conciliated, p) ||
			c.now.Sub(c.conciliatedAt) >= conciliationPause &&
				(c.cfg.Conciliation != rules.ConciliationUser || len(c.surplus(p)) > 0)
	}
	if slices.ContainsFunc(c.conflicts(), again) {
		c.conciliateAll()
	}
}

// keepsStarter reports whether a fact is about the same start as the one before: by its node alone, a process may start again and again.
func (p *ProcessInfo) keepsStarter(before *ProcessInfo) bool {
	return !before.State.IsStopped() || !p.State.IsRunning() || p.Restarts > 0
}
