package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the duties of every node for the replicas that it holds.

func (s *replicaScheduler) handleLocalProgram(offer process.ReplicatedProgram) {
	if p := s.find(offer.Name()); p != nil && offer.Equal(p.offers[s.self]) {
		return
	}
	s.storeOffer(s.self, offer)
	s.core.share(Delta{Replicas: &ReplicaReport{Programs: []process.ReplicatedProgram{offer}}})
}

func (s *replicaScheduler) handleLocalProgramRemoved(name process.Namespec) {
	p := s.find(name)
	if p == nil || p.offers[s.self] == nil {
		return
	}
	s.withdrawOffer(s.self, name)
	s.core.share(Delta{Replicas: &ReplicaReport{Withdrawn: []process.Namespec{name}}})
	s.undoStopBeforeRemoval(p)
}

// localStop remembers the last stop of a program's replicas on the local node only.
type localStop struct {
	// records holds the stops of the replicas that were not stopped before.
	records []settings.Record
	// until is when the stop can no longer be a part of a removal.
	until time.Time
}

// undoStopBeforeRemoval starts the replicas again that were stopped just before their group was removed from the
// local node, because such a stop was half of an update; see RemovalTimeout.
// During a roll-out, only the roll-out removes programs, so replicas that were stopped earlier stay stopped.
func (s *replicaScheduler) undoStopBeforeRemoval(p *program) {
	stop := p.lastStop
	p.lastStop = localStop{}
	if _, isRollingOut := s.plans[p.name]; isRollingOut || s.core.currentTime().After(stop.until) {
		return
	}
	for _, r := range stop.records {
		r.Value = settings.Started
		s.settings.amend(r)
	}
}

// checkReplicaOrder returns why the local node refuses an order, or "".
func (s *replicaScheduler) checkReplicaOrder(o Order) string {
	info := s.core.reportedInfo(s.self, o.Namespec)
	isReplica := info != nil && info.IsReplica
	misplaced := rejectByData(s.data[o.Namespec.Group].placement, s.self.id.Nick)
	switch {
	case misplaced != "" && (o.Action == AddReplica || o.Action == StartReplica):
		return misplaced
	case o.Action == StartProcess && isReplica:
		return "only the Master starts a replica"
	case o.Action == AddReplica:
		return s.checkAssignment(o)
	case o.Action != StartReplica:
		return ""
	case !isReplica || info.Replica.IsLeaving:
		return "the replica is not on this node any more"
	case s.lastLocalRequest(info).Value == settings.Stopped:
		return "a user has stopped the replica"
	case s.hasSpentStartRequest(info):
		return "the manual task has already run for its last start request"
	case s.isOutdatedLocally(info.programName()): // The Master has sent the order before it learned that.
		return "it has to catch up with a roll-out first"
	}
	return ""
}

// isOutdatedLocally reports whether the local node may lack the version of a program that it should run.
func (s *replicaScheduler) isOutdatedLocally(name process.Namespec) bool {
	p := s.find(name)
	return p != nil && p.offers[s.self] != nil && p.offers[s.self].IsOutdated
}

func (s *replicaScheduler) checkAssignment(o Order) string {
	a := o.Assignment
	if a == nil || a.Index < 0 || a.Index >= process.MaxReplicas {
		return "the request does not name a replica"
	}
	p := s.find(process.Namespec{Group: o.Namespec.Group, Process: a.Program})
	if p == nil || p.offers[s.self] == nil || p.offers[s.self].ReplicaName(a.Program, a.Index) != o.Namespec.Process {
		return "it does not have the program"
	}
	return ""
}

// acceptReplicaOrder records what the local node has to publish about an order that it executes.
func (s *replicaScheduler) acceptReplicaOrder(o Order) {
	info := s.core.reportedInfo(s.self, o.Namespec)
	switch {
	case o.Action == AddReplica && info == nil:
		s.arriving[o.Namespec] = o.Assignment.ReplicaHistory
	case info == nil || !info.IsReplica || info.Replica.IsLeaving:
	case o.Action == RemoveReplica, o.Succession != "":
		next := *info
		next.Replica.IsLeaving = o.Action == RemoveReplica
		if o.Succession != "" {
			next.Replica.Succession = o.Succession
			next.Replica.Origin = s.cfg.Self
		}
		s.core.handleLocalProcess(next)
	}
}

// lastLocalRequest returns the latest start or stop that concerns a local replica. The requests for the number of a
// spare were meant for earlier replicas, so a spare is stopped only together with all replicas of its program.
func (s *replicaScheduler) lastLocalRequest(info *ProcessInfo) settings.Record {
	if s.isLocalSpare(info) {
		if l := s.layoutOf(info.programName()); l.isStopped() && len(l.replicas) > 0 {
			return l.replicas[0].request
		}
		return settings.Record{}
	}
	return lastRequestIn(s.settings.current, info.programName(), s.localSuffix(info))
}

// localSuffix returns the runKey suffix of a replica on the local node.
func (s *replicaScheduler) localSuffix(info *ProcessInfo) string {
	if (info.Job && !s.isTask(info)) || info.isOnAllNodes() {
		return nodeSuffix(s.self)
	}
	return indexSuffix(info.Index)
}

// lastRequestClock returns the clock of the request that a start of a local replica fulfills. A node that distrusts
// its peers ignores their records, but counts their clocks. Otherwise the Master would never see that its start has
// been tried, and would start a FATAL replica again and again.
func (s *replicaScheduler) lastRequestClock(info *ProcessInfo) int64 {
	clock := s.lastLocalRequest(info).Clock
	if !s.distrustsPeers {
		return clock
	}
	suffix := s.localSuffix(info)
	for _, n := range matching(s.nodes, s.settings.sharesLineage) {
		clock = max(clock, lastRequestIn(n.settings.stored, info.programName(), suffix).Clock)
	}
	return clock
}

// completeReplicaStatus adds the values that the process manager does not know to the new status of a local replica.
func (s *replicaScheduler) completeReplicaStatus(info *ProcessInfo) {
	status := &info.Replica
	request := s.lastRequestClock(info)
	old := s.core.reportedInfo(s.self, info.Namespec())
	s.noteKnownRestarts(info, old)
	if old == nil {
		status.ReplicaHistory = s.arriving[info.Namespec()]
		status.Request = request
		delete(s.arriving, info.Namespec())
		return
	}
	if status.Origin == "" { // Otherwise the status comes from the Core itself, and has its history.
		status.ReplicaHistory = old.Replica.ReplicaHistory
	}
	status.Request = old.Replica.Request
	status.IsLeaving = status.IsLeaving || old.Replica.IsLeaving
	if (info.State.IsRunning() || old.State == process.Running) && request > status.Request {
		status.Request = request
		status.FailedOn = ""
	}
	if info.State == process.Running {
		status.IsDisplaced = false
		status.WasLost = false
	}
	if info.State == process.Running && (old.State != process.Running || old.PID != info.PID) {
		status.Succession = ""
	}
	if old.hasRunStably(info.NowMono) || info.isDueForNewRound() {
		status.FailedOn = ""
	}
}

// stopLocalCopies carries out the stops that need no Master: those that a user has asked for, and the removal of a
// duplicate that the Master cannot see.
func (s *replicaScheduler) stopLocalCopies(l *layout) {
	master := s.masterNode()
	isUnseen := s.self.problem != "" && master != nil && !master.seesRunning(s.self)
	for _, r := range l.replicas {
		for _, h := range r.copies {
			ownsLease := h == r.holder() && h.reportsLease()
			runsElsewhere := func(other *replicaCopy) bool {
				return other.node != s.self && other.isReady() && other.worth() >= h.worth() && master.seesRunning(other.node)
			}
			if h.node == s.self && isUnseen && !ownsLease && slices.ContainsFunc(r.copies, runsElsewhere) {
				s.removeCopy(l, h, Cause{Kind: ByConflict})
			}
			s.stopIfRequested(l, h)
		}
	}
	for _, h := range l.surplus {
		s.stopIfRequested(l, h)
	}
}

// stopIfRequested passes a user's stop on to the process manager. That includes the stop of a replica that has
// failed, because the next update or deploy would otherwise start it, and the stop of a paused job.
func (s *replicaScheduler) stopIfRequested(l *layout, h *replicaCopy) {
	if h.node != s.self || h.info == nil || (h.isLeaving && !h.info.IsRunOfApp()) {
		return
	}
	request := s.lastLocalRequest(h.info)
	order := Order{Action: StopReplica, Cause: Cause{Kind: ByRequest, By: request.By}}
	hasEnded := !h.info.Job && (h.info.isGivenUp() || h.info.State == process.Exited)
	switch {
	case request.Value != settings.Stopped:
	case h.info.isActive():
		s.orderReplica(l, h, order, 0)
	case h.hasRetryToCancel():
		l.stopsOfEnded[h.name] = request.Clock
		s.orderReplica(l, h, order, 0)
	case (hasEnded || l.isJobPaused(h.node)) && l.stopsOfEnded[h.name] != request.Clock:
		isSent := s.orderReplica(l, h, order, 0)
		if isSent {
			l.stopsOfEnded[h.name] = request.Clock
			// The state of the process does not change, so no event would confirm the order.
			delete(l.orders, h.copyID)
			l.inFlight[h.node]--
		}
	}
}
