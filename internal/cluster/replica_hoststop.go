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
func (v *View) StoppedHere() (names []process.Namespec) {
	for _, p := range v.Programs {
		for _, r := range p.Replicas {
			if r.IsStoppedHere {
				names = append(names, r.Name)
			}
		}
	}
	return slices.Compact(names) // The processes of a job have the same name on all nodes.
}

// IsMeantFor reports whether the node with the given nick holds the replica, or is about to get it.
func (r ReplicaView) IsMeantFor(nick string) bool { return r.Nick == nick || r.Destination == nick }
