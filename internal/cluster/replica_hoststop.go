package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// A host stop is a stop of one node's processes, such as "stop all" before a reboot. The stopped replicas wait for
// that node, and a start of its processes covers them even before the Master has assigned them to it again.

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
func stopOfAllRecords(stops []settings.Record, nodes map[settings.Key]process.NameList) []settings.Record {
	return mapSlice(stops, func(stop settings.Record) settings.Record {
		return settings.Record{Key: stopOfAllKey(stop.Key), Value: string(nodes[stop.Key])}
	})
}

func stopOfAllKey(run settings.Key) settings.Key {
	return settings.Key{Application: run.Application, Kind: settings.StopOfAll, Name: run.Name}
}

// stoppedByAllOn returns the nicks of the nodes whose "stop all" keeps a replica stopped. Releases up to 0.6 write no
// StopOfAll records, so each of their host stops counts as a "stop all".
func (s *replicaScheduler) stoppedByAllOn(l *layout, r *replica) process.NameList {
	nick := s.stoppedOn(r)
	if nick == "" || l.isManualTask {
		return ""
	}
	mark, _ := s.settings.current.Get(stopOfAllKey(r.request.Key))
	if r.request.IsLaterThan(mark) {
		return process.NewNameList(nick)
	}
	return process.NameList(mark.Value)
}

// addStopOfAll returns the value of stoppedByAllOn after a "stop all" on the local node. If a user has already stopped
// the replica by name, the list stays empty.
func (s *replicaScheduler) addStopOfAll(r ReplicaView) process.NameList {
	if r.IsStopped && r.stoppedByAllOn == "" {
		return ""
	}
	return r.stoppedByAllOn.With(s.self.id.Nick)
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

// StoppedByAll returns the replicas that a "stop all" on the local node keeps stopped.
func (v *View) StoppedByAll() []process.Namespec {
	return v.replicaNames(func(r ReplicaView) bool { return r.IsStoppedByAll })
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
