package cluster

import "slices"

// This file has the rules for replicated programs that are scheduled jobs.

// awaitsEarlierRun reports whether the schedule of a job cannot begin yet, because the job still runs under the name
// that it had before a change between replicas=1 and replicas=all. No lease would keep the two runs apart.
func (l *layout) awaitsEarlierRun(r *replica) bool {
	return l.options.IsJob && slices.ContainsFunc(l.surplus, func(h *replicaCopy) bool {
		return h.name != r.name && h.info.IsRunOfApp()
	})
}

// awaitsRetiredRun reports whether a new job with one replica must wait, because a removed job of the same app, also with
// one replica, is still running. The removed job may be the same job under its old name, and its run can outlast the
// roll-out. A job whose schedule has begun on any node is not new, and never waits.
func (s *replicaScheduler) awaitsRetiredRun(l *layout) bool {
	isScheduled := func(r *replica) bool {
		return slices.ContainsFunc(r.copies, func(h *replicaCopy) bool { return h.info != nil && h.info.NextRun != 0 })
	}
	if !l.options.IsJob || !l.options.IsExclusive || slices.ContainsFunc(l.replicas, isScheduled) {
		return false
	}
	for _, p := range s.ofApplication(l.name.Group) {
		for n, offer := range p.offers {
			isRetired := p != l.program && offer.IsRetired && offer.IsExclusive && s.mayHoldReplicas(n)
			if isRetired && slices.ContainsFunc(p.procs, func(q *proc) bool { return q.infos[n].IsRunOfApp() }) {
				return true
			}
		}
	}
	return false
}

// isJobPaused reports whether the program is a job of an app that begins no runs on a node, because the node is
// outdated. Such a node reports no next run, which also keeps NodeOfJob from choosing it.
func (l *layout) isJobPaused(n *node) bool {
	offer := l.offers[n]
	return offer != nil && offer.IsJob && offer.Version != 0 && offer.IsOutdated
}

// isJobLeftToOthers reports whether a job with one replica is paused on a node, but another node can run it.
func (l *layout) isJobLeftToOthers(n *node) bool {
	return l.isJobPaused(n) && !l.options.IsOnAllNodes &&
		slices.ContainsFunc(l.replicas, func(r *replica) bool { return !l.isJobPaused(r.only) })
}
