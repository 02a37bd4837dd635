package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A conflict is a process of a managed application that is up on more than one node. Scheduled jobs are exempt,
// because each node runs them independently and each run ends on its own. For a process with partition_policy
// QUORUM, the lease decides which copy stays, so the Master does not resolve that conflict; see duplicates.go.

// isInConflict reports whether the process is up on several nodes and the Master has to resolve that.
func (p *proc) isInConflict() bool {
	if p.countOwnCopies() < 2 || !p.isManaged() || p.rules.Partition == rules.Quorum {
		return false
	}
	return !p.isJob()
}

func (c *Core) conflicts() (list []*proc) {
	for _, app := range c.apps {
		if !app.rules.Managed {
			continue
		}
		for _, p := range app.procs {
			if p.isInConflict() {
				list = append(list, p)
			}
		}
	}
	return list
}

// hasUnattendedConflict reports whether a process is in conflict while the Master has no job that could soon resolve
// the conflict.
func (c *Core) hasUnattendedConflict() bool {
	return slices.ContainsFunc(c.conflicts(), func(p *proc) bool { return !c.isAttended(p) })
}

// isAttended reports whether the local node is stopping, starting or repairing the application of a process. A job
// that waits for a step does not count, because the step may run for any length of time.
func (c *Core) isAttended(p *proc) bool {
	if p.app.stopJob != nil {
		return true
	}
	runsStep := func(q *proc) bool { return q.isStep() && q != p && q.state == process.Running }
	hasWork := p.app.startJob.isCommitted() || c.failures.hasWorkFor(p.app)
	return hasWork && !slices.ContainsFunc(p.app.procs, runsStep)
}

// isConciliating reports whether the jobs of the last conciliation are still running.
func (c *Core) isConciliating() bool { return slices.ContainsFunc(c.conciliated, c.isAttended) }

func (c *Core) hasConciliated() bool { return !c.isConciliating() && len(c.conflicts()) == 0 }

// InConflict reports whether a process of the application is up on more nodes than it should be.
func (a *ApplicationView) InConflict(p *ProcessView) bool {
	if p.Duplicates != nil {
		return true
	}
	if len(p.Running) < 2 || !a.Rules.Managed || p.IsReplica || p.Rules.Partition == rules.Quorum {
		return false
	}
	copies := len(p.Running)
	for _, at := range p.Infos {
		if at.Info.Job {
			return false
		}
		if at.Info.IsLeftover {
			copies--
		}
	}
	return copies > 1
}

// A node that was suspended or partitioned may return with processes that the cluster has restarted elsewhere
// in the meantime. No user caused such a conflict, so the cluster resolves it even with conciliation_strategy
// USER. The copy with the longest uptime stays, because that copy has the data.

// surplusCopies returns the nodes that run a redundant copy of a process which the cluster started
// automatically.
func (c *Core) surplusCopies(p *proc) []*node {
	up := p.upNodes()
	if len(up) < 2 {
		return nil
	}
	if outdated := c.replacedCopies(p); len(outdated) > 0 {
		return outdated
	}
	longest := 0.0
	for _, n := range up {
		longest = max(longest, c.uptime(p, n))
	}
	// Copies with about the same uptime may come from a double start. Like resolveDoubleStart, keep the copy on
	// the node with the smallest identifier.
	alike := slices.DeleteFunc(slices.Clone(up), func(n *node) bool {
		return c.uptime(p, n) < longest-2*seconds(doubleStartWindow)
	})
	stays := slices.MinFunc(alike, byIdentifier)
	// A node may be lost right after a user's start, so that the failover is about as old as the user's copy. The
	// cluster never stops a user's copy, so that copy has to stay if it came first. A copy that a user has added
	// later is the user's conflict, and one that has just started is left to resolveDoubleStart.
	usersCopies := matching(alike, func(n *node) bool {
		uptime := c.uptime(p, n)
		return !p.infos[n].ByCluster && uptime == longest && uptime > 2*seconds(doubleStartWindow)
	})
	if len(usersCopies) > 0 {
		stays = usersCopies[0]
	}
	return slices.DeleteFunc(up, func(n *node) bool { return n == stays || !p.infos[n].ByCluster })
}

// stopSurplusCopies stops the redundant copies that the cluster started. The user has to resolve all others.
func (c *Core) stopSurplusCopies(p *proc) {
	on := c.surplusCopies(p)
	kept := slices.DeleteFunc(p.upNodes(), func(n *node) bool { return slices.Contains(on, n) })
	on = slices.DeleteFunc(on, func(n *node) bool { return c.mayBeLastCopy(p, n, kept) })
	if len(on) > 0 {
		c.stopProcess(p, on, true, Cause{Kind: ByConflict})
	}
}

// mayBeLastCopy reports whether the copy on n may be the only live one, because the nodes in kept may have died
// unnoticed. A node that carries out a user's start replaces a lost copy at once, perhaps before the Master knows of the
// loss. A peer therefore counts as alive only if it has sent a tick since the start on n, or was admitted at about that
// time or later.
func (c *Core) mayBeLastCopy(p *proc, n *node, kept []*node) bool {
	age := n.monotonicAt(c.now) - p.infos[n].StartMono
	isKnownToBeAlive := func(other *node) bool {
		hasTickedSince := seconds(c.now.Sub(other.tickAt)) < age
		wasAdmittedSince := seconds(c.now.Sub(other.admittedAt)) < age+seconds(doubleStartWindow)
		return other == c.self || hasTickedSince || wasAdmittedSince
	}
	return !slices.ContainsFunc(kept, isKnownToBeAlive)
}

// conciliateAgain repeats the conciliation if there is a new conflict, or if an old conflict has outlasted
// conciliationPause. Old conflicts that only the user can resolve do not trigger it.
func (c *Core) conciliateAgain() {
	again := func(p *proc) bool {
		if !slices.Contains(c.conciliated, p) {
			return true
		}
		isPauseOver := c.now.Sub(c.conciliatedAt) >= conciliationPause
		isAutomatic := c.cfg.Conciliation != rules.ConciliationUser
		return isPauseOver && (isAutomatic || len(c.surplusCopies(p)) > 0)
	}
	if slices.ContainsFunc(c.conflicts(), again) {
		c.conciliateAll()
	}
}

// isSameStart reports whether p still belongs to the same start request as the previous info. Automatic
// restarts by the node count as part of the original start. A failover also increments Restarts, but is a new
// start by the cluster.
func (p *ProcessInfo) isSameStart(before *ProcessInfo) bool {
	hasStarted := before.State.IsStopped() && p.State.IsRunning()
	isAutomaticRestart := p.Restarts > 0 && !p.ByCluster
	return !hasStarted || isAutomaticRestart
}
