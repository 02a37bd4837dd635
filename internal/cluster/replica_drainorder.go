package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// A drain takes a replica from its node after the dependents that it takes from the same node have exited. The Master
// delays the order itself, unlike in a DependentWait. The replica therefore serves meanwhile, and the dependents can
// start on their new nodes, which their budget may require before the next one stops.

// drainRecheckPause is how often the Master checks whether the dependents of a replica are still going to leave.
const drainRecheckPause = time.Second

// drainWaits holds, for each draining node, the time at which a program's replicas stop waiting for their dependents.
type drainWaits map[*node]time.Time

func (w drainWaits) forgetUndrained() {
	maps.DeleteFunc(w, func(n *node, _ time.Time) bool { return n.availability != Draining })
}

// awaitsDrainOfDependents reports whether a copy has to stay on its draining node for its dependents. It stays at most
// orderMargin longer than those may take to move one after another.
func (s *replicaScheduler) awaitsDrainOfDependents(l *layout, h *replicaCopy) bool {
	if !h.isReady() {
		return false
	}
	dependents := s.listLeavingDependents(l, h)
	if len(dependents) == 0 {
		delete(l.drainWaits, h.node)
		return false
	}
	now := s.core.currentTime()
	end, hasBegun := l.drainWaits[h.node]
	if !hasBegun {
		end = now.Add(orderMargin)
		for _, info := range dependents {
			end = end.Add(info.stopTime() + info.startTime())
		}
		l.drainWaits[h.node] = end
	}
	if !end.After(now) {
		return false
	}
	l.awaitsOtherPrograms = true
	s.wake(l.program, earliest(end, now.Add(drainRecheckPause)))
	return true
}

// listLeavingDependents returns the replicas of other programs that leave the node of a copy and depend on that copy,
// directly or through each other.
func (s *replicaScheduler) listLeavingDependents(l *layout, h *replicaCopy) []*ProcessInfo {
	var leaving []*ProcessInfo
	for _, p := range s.programs {
		for _, q := range p.procs {
			info := q.infos[h.node]
			if p != l.program && p.owns(info) && info.DependsOn != "" && p.leavesBefore(l, h.node, info) {
				leaving = append(leaving, info)
			}
		}
	}
	found := []*ProcessInfo{h.info}
	for i := 0; i < len(found); i++ {
		for _, info := range leaving {
			if info.dependsOn(found[i]) {
				found = appendNew(found, info)
			}
		}
	}
	return found[1:]
}

// leavesBefore reports whether the child of one of the program's replicas can be expected to stop on the draining node
// n while the program of the layout other is still there.
func (p *program) leavesBefore(other *layout, n *node, info *ProcessInfo) bool {
	isSame := func(r ReplicaView) bool { return r.Name == info.Namespec() && r.Identifier == n.id.Identifier }
	switch {
	case !info.hasChild() || info.Job || p.view == nil || p.layout == nil:
		return false
	case info.State == process.Stopping:
		return true
	case info.isOnAllNodes() && !other.isOnEachNode(): // See mustOutlastDrain.
		return false
	case p.isChanged: // The view may not show the drain yet.
		return true
	case info.isOnAllNodes():
		return p.view.IsService() && slices.ContainsFunc(p.view.Lingering, isSame)
	}
	willMove := func(r ReplicaView) bool { return isSame(r) && r.WillMove }
	return !p.layout.isMoveBlocked && slices.ContainsFunc(p.view.Replicas, willMove)
}
