package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// The restart of a whole program is stored, so that it also reaches the nodes that are away. The command writes a
// settings.Restarting record when it begins. At its end, it replaces that record with a settings.Restarted record, or
// only removes it after a failure. Each node publishes which of these restarts it knew when a child began.
// replica_restart_missed.go replaces the children that have missed one.

// beginRestartRecords returns the records for the selections that cover all replicas of a service that should run. A
// restart with a Soak is not stored, because a Master that completed it would skip the soaks.
func (s *replicaScheduler) beginRestartRecords(ctl *control) (records []settings.Record) {
	if ctl.Soak > 0 {
		return nil
	}
	for _, sel := range ctl.selections {
		l := s.layoutOf(sel.program)
		isLeftOut := func(v ReplicaView) bool { return !v.IsStopped && !sel.has(v) }
		if !ctl.IsLocal && !l.options.IsJob && !slices.ContainsFunc(l.view.RegularReplicas(), isLeftOut) {
			records = append(records, settings.BeginRestart(l.name.Group, l.name.Process, s.self.id.Nick))
		}
	}
	return records
}

// hasSucceededWithinReach reports whether the stored restart should stay in force. An unreachable replica makes the
// command fail, but the stored restart is still needed to replace that replica when its node returns. At least one
// replica must have restarted, because otherwise nothing shows that a new child works.
func (r *replicaRestart) hasSucceededWithinReach(outcomes []ReplicaOutcome) bool {
	failures := matching(outcomes, func(o ReplicaOutcome) bool { return o.Err != nil || o.Progress != ReplicaReady })
	if len(failures) == 0 {
		return true
	}
	return len(failures) < len(outcomes) && !slices.ContainsFunc(failures, r.isWithinReach)
}

// isWithinReach reports whether a replica has a node that takes orders, or has failed before it lost its node.
func (r *replicaRestart) isWithinReach(o ReplicaOutcome) bool {
	s := r.scheduler
	if t := r.targets[s.layoutOf(o.Program).controlledID(o.ReplicaView)]; t != nil && (t.hasFailedStart || t.hasCrashed) {
		return true
	}
	n := s.byID[o.Identifier]
	return n != nil && s.explainNoOrders(n) == ""
}

// endRestarts completes or withdraws the restarts that are under way among the records.
func (s *replicaScheduler) endRestarts(records []settings.Record, hasSucceeded bool) {
	var changes []settings.Record
	for _, r := range matching(records, isUnderWay) {
		// A later restart on the same node has the same key.
		if current, _ := s.settings.current.Get(r.Key); current.RestartID() == r.RestartID() {
			changes = append(changes, removalOf(current))
		}
		if hasSucceeded {
			changes = append(changes, r.Completed())
			changes = append(changes, mapSlice(s.findSupersededRestarts(r), removalOf)...)
		}
	}
	for i := range changes {
		changes[i].Clock += 2 // The end wins over abandonRestarts, which may run on the other side of a partition.
		changes[i].Node = s.cfg.Self
	}
	if len(changes) > 0 {
		s.settings.publish(changes)
	}
}

func isUnderWay(r settings.Record) bool { return r.Kind == settings.Restarting }

func removalOf(r settings.Record) settings.Record {
	return settings.Record{Key: r.Key, IsRemoved: true, Clock: r.Clock}
}

// findSupersededRestarts returns the completed restarts from other nodes that a successful restart makes unnecessary.
// Without their removal, the status of each replica would list one restart for each node of the cluster.
func (s *replicaScheduler) findSupersededRestarts(latest settings.Record) []settings.Record {
	l := s.layoutOf(process.Namespec{Group: latest.Application, Process: latest.RestartProgram()})
	if l == nil || slices.ContainsFunc(l.replicas, func(r *replica) bool { return r.missesAny(l.restarts) }) {
		return nil
	}
	return matching(l.completedRestarts(), func(r settings.Record) bool {
		return r.Name != latest.Name && r.RestartClock() < latest.RestartClock()
	})
}

func (l *layout) completedRestarts() []settings.Record {
	return matching(l.restarts, func(r settings.Record) bool { return !isUnderWay(r) })
}

// abandonRestarts hands the restarts of the local node to the Master if their requests are gone, as after a crash of
// the daemon or an upgrade in place.
func (s *replicaScheduler) abandonRestarts(l *layout) {
	for _, r := range l.restarts {
		hasWritten := func(request *replicaRequest) bool { return slices.Contains(request.records, r) }
		isOwn := isUnderWay(r) && !r.IsAbandoned() && r.RestartNick() == s.self.id.Nick
		if isOwn && !slices.ContainsFunc(s.requests, hasWritten) {
			s.settings.amend(r.Abandoned())
		}
	}
}

// knowsAll reports whether the child of a replica began after its node had learned of all the given restarts.
func (r *ReplicaStatus) knowsAll(restarts []settings.Record) bool {
	return !slices.ContainsFunc(restarts, func(restart settings.Record) bool {
		return !slices.Contains(r.Restarts.Names(), restart.RestartID())
	})
}

// missesAny reports whether one of the given restarts has yet to replace the child of a replica. Jobs, manual tasks,
// stopped replicas and those of nodes that do not track restarts are exempt.
func (r *replica) missesAny(restarts []settings.Record) bool {
	h := r.holder()
	if r.isStopped || h == nil || !h.hasChild() || h.isLeaving {
		return false
	}
	isExempt := h.info.Job || h.info.RunPolicy == RunOnce || !h.info.Replica.TracksRestarts
	return !isExempt && !h.info.Replica.knowsAll(restarts)
}

// isMissedBy reports whether the child of a replica began without knowing of this restart.
func (r *replicaRestart) isMissedBy(l *layout, target *replica) bool {
	return target.missesAny(matching(l.restarts, func(stored settings.Record) bool {
		return slices.Contains(r.records, stored)
	}))
}

// noteKnownRestarts completes the new status of a local replica with its restarts. old is its last status, or nil.
func (s *replicaScheduler) noteKnownRestarts(info, old *ProcessInfo) {
	status := &info.Replica
	switch {
	case s.settings.refusesSettings(), info.PID == 0 && !info.isLaunching():
		status.copyRestarts(ReplicaStatus{})
	case old.isLaunching() && old.Replica.TracksRestarts: // The launch may have read the secrets before a later restart.
		status.copyRestarts(old.Replica)
	case old == nil && info.State != process.Starting: // The child may be older than this daemon; see trackLocalChildren.
	case old == nil || old.PID != info.PID || info.isLaunching():
		status.setRestarts(s.settings.current.Restarts(info.Group, info.Program))
		status.SecretsClock = s.settings.current.SecretsClock(info.Group)
	case old.Replica.TracksRestarts:
		status.copyRestarts(old.Replica)
	}
}

// isLaunching reports whether a start waits for nothing but the spawn of its child. The receiver may be nil.
func (p *ProcessInfo) isLaunching() bool {
	return p != nil && p.State == process.Starting && p.PID == 0 && p.Waiting == ""
}

// copyRestarts copies the fields that record which restarts and secrets the node knew when the child started.
func (r *ReplicaStatus) copyRestarts(from ReplicaStatus) {
	r.TracksRestarts = from.TracksRestarts
	r.Restarts = from.Restarts
	r.SecretsClock = from.SecretsClock
}

func (r *ReplicaStatus) setRestarts(known []settings.Record) {
	r.TracksRestarts = true
	r.Restarts = process.NewNameList(mapSlice(known, settings.Record.RestartID)...)
}

// trackLocalChildren publishes the restarts of the local children that the Core has not seen begin. For a child that has
// outlived its daemon, it compares the wall-clock times of its start and of each restart.
func (s *replicaScheduler) trackLocalChildren(p *program) {
	for _, q := range p.procs {
		old := q.infos[s.self]
		if !p.owns(old) || old.PID == 0 || old.Replica.TracksRestarts != s.settings.refusesSettings() {
			continue
		}
		info := *old
		info.Replica.setRestarts(matching(s.settings.current.Restarts(info.Group, info.Program),
			func(r settings.Record) bool { return r.RestartClock() <= int64(info.Start*1e6) }))
		for _, r := range s.settings.current.SecretChanges(info.Group) {
			if r.Clock <= int64(info.Start*1e6) {
				info.Replica.SecretsClock = max(info.Replica.SecretsClock, r.Clock)
			}
		}
		s.core.handleLocalProcess(info)
	}
}
