package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// A host stop is a stop of one node's processes, such as "stop all" before a reboot. The stopped replicas wait for
// that node, and a start of its processes covers them even before the Master has assigned them to it again.
//
// When a "stop all" has ended, the Master first assigns the stopped replica to a node that is not barred, and only then
// records its start. From there on, it is an ordinary replica.

// hostStopRecords returns the records that mark stops as a host stop of the local node. They must be written after
// the stops.
func (s *replicaScheduler) hostStopRecords(stops []settings.Record) []settings.Record {
	return mapSlice(stops, func(stop settings.Record) settings.Record {
		return settings.Record{Key: hostStopKey(stop.Key), Value: s.self.id.Nick}
	})
}

func hostStopKey(run settings.Key) settings.Key {
	return settings.Key{Application: run.Application, Kind: settings.HostStop, Name: run.Name}
}

// stoppedOn returns the nick of the node whose host stop is the last request for a replica, or "".
func (s *replicaScheduler) stoppedOn(r *replica) string {
	if r.request.Value != settings.Stopped {
		return ""
	}
	mark, _ := s.settings.current.Get(hostStopKey(r.request.Key))
	if r.request.IsLaterThan(mark) {
		return ""
	}
	return mark.Value
}

// stopOfAllRecords returns a StopOfAll record for each stop in stops. nodes maps the key of a stop to the nodes whose
// "stop all" has caused it. A stop that is missing from nodes gets an empty list.
func stopOfAllRecords(stops []settings.Record, nodes map[settings.Key]stopHolders) []settings.Record {
	return mapSlice(stops, func(stop settings.Record) settings.Record {
		return settings.Record{Key: stopOfAllKey(stop.Key), Value: string(nodes[stop.Key])}
	})
}

func stopOfAllKey(run settings.Key) settings.Key {
	return settings.Key{Application: run.Application, Kind: settings.StopOfAll, Name: run.Name}
}

// stoppedByAllOn returns the nodes whose "stop all" keeps a replica stopped. The settings that releases
// up to 0.6 have stored lack StopOfAll records, so each of their host stops counts as a "stop all".
func (s *replicaScheduler) stoppedByAllOn(l *layout, r *replica) stopHolders {
	nick := s.stoppedOn(r)
	if nick == "" || l.isManualTask {
		return ""
	}
	mark, _ := s.settings.current.Get(stopOfAllKey(r.request.Key))
	if r.request.IsLaterThan(mark) {
		return stopHolders(nick)
	}
	return stopHolders(mark.Value)
}

// addStopOfAll returns the value of stoppedByAllOn after a "stop all" on the local node. If a user has already stopped
// the replica by name, the list stays empty.
func (s *replicaScheduler) addStopOfAll(r ReplicaView, outlastsRun bool) stopHolders {
	if r.IsStopped && r.stoppedByAllOn == "" {
		return ""
	}
	return r.stoppedByAllOn.with(s.self.id.Nick, s.self.epoch, outlastsRun)
}

// hasStopOfAllEnded reports whether a replica is stopped only by "stop all" in runs of daemons that are over. A Master
// that is cut off from most voters does not judge that for an exclusive program, which it could not run anyway.
func (s *replicaScheduler) hasStopOfAllEnded(l *layout, r *replica) bool {
	currentRun := func(nick string) string {
		if n := s.nodeByNick(nick); n != nil {
			return n.currentRun()
		}
		return ""
	}
	return s.stoppedByAllOn(l, r).haveEnded(currentRun) && !s.hasUnknownNodes() &&
		(!l.options.IsExclusive || s.core.reachesMostVoters())
}

// asRunning returns a copy of a stopped replica that needs the room of a running one.
func (r *replica) asRunning() *replica {
	running := *r
	running.isStopped = false
	return &running
}

// chooseNodeAfterStopOfAll returns the node for a replica whose "stop all" has ended, or nil.
func (s *replicaScheduler) chooseNodeAfterStopOfAll(l *layout, r *replica) *node {
	if !s.hasStopOfAllEnded(l, r) {
		return nil
	}
	holders := s.stoppedByAllOn(l, r)
	barred := matching(l.nodes, func(n *node) bool { return holders.bars(n.id.Nick, &n.modes) })
	return s.chooseReplicaNode(l, r.asRunning(), mapSlice(barred, identifierOf))
}

// releaseStopOfAll records the start of one replica whose "stop all" has ended, and reports whether it did. If such a
// replica cannot run on its node but on another, it is taken from its node instead.
func (s *replicaScheduler) releaseStopOfAll(l *layout) bool {
	for _, r := range l.replicas {
		h := r.holder()
		if h == nil || h.info == nil || h.isLeaving || !s.hasStopOfAllEnded(l, r) {
			continue
		}
		isBarred := s.stoppedByAllOn(l, r).bars(h.node.id.Nick, &h.node.modes)
		if !isBarred && s.rejectTarget(l, r.asRunning(), h.node) == "" {
			s.core.log(Info, "%s should run again, because the daemon that got the command stop all has ended", r.name)
			start := r.request
			start.Value = settings.Started
			s.settings.amend(start)
			return true
		}
		if r.only == nil && s.chooseNodeAfterStopOfAll(l, r) != nil {
			s.removeCopy(l, h, Cause{Kind: ByScale})
		}
	}
	return false
}

// returnToHost assigns a stopped, pending replica to the node with the given nick, if that node can take it.
func (s *replicaScheduler) returnToHost(l *layout, r *replica, nick string) {
	for _, n := range l.nodes {
		if n.id.Nick == nick && s.rejectTarget(l, r, n) == "" && !l.isBehind(n) {
			s.addCopy(l, r, n, ReplicaHistory{})
			return
		}
	}
}

// StoppedHere returns the replicas that are stopped because a user has stopped the local node's processes.
func (v *View) StoppedHere() []process.Namespec {
	return v.replicaNames(func(r ReplicaView) bool { return r.IsStoppedHere || r.IsStoppedByAll })
}

func (v *View) replicaNames(keep func(ReplicaView) bool) (names []process.Namespec) {
	for _, p := range v.Programs {
		for _, r := range p.Replicas {
			if keep(r) {
				names = append(names, r.Name)
			}
		}
	}
	return slices.Compact(names) // The processes of a job have the same name on all nodes.
}

// IsMeantFor reports whether the node with the given nick holds the replica, or is about to get it.
func (r ReplicaView) IsMeantFor(nick string) bool { return r.Nick == nick || r.Destination == nick }
