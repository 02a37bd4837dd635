package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// A process awaits a planned return if it is down because users have drained or shut down every node that may run it,
// or if it waits for such a process or for a slow start (see slowstarts.go). This file decides that. It only delays
// alerts, and changes no start or stop.

// returnResults caches the results of awaitsReturn during one query. Without the cache, a chain of dependencies would
// take exponential time, because every node may report the same dependency.
type returnResults map[process.Namespec]bool

// IsTakenAway reports whether a user has drained, shut down or restarted the node. It returns false for a drained node
// that has then died, because a drain leaves pinned programs running. A node that was shut down stays taken away after
// it is overdue, so that its alert is not delayed twice. A node that fails to return from a restart does not.
func (n *InstanceView) IsTakenAway() bool {
	switch n.DownReason.Kind {
	case Present:
		return n.KeepUnmovable || n.Shutdown != nil
	case WasShutDown, WasRestarted:
		return true
	case WasLost:
		return n.Shutdown != nil && !n.Shutdown.Restart
	}
	return false
}

// LacksNode reports whether the process is shown as FATAL only because no node could take it.
func (p *ProcessView) LacksNode() bool { return p.Shown == process.Fatal && p.Reason == noResource }

// HasRegainedNode reports whether a node that may run the process has returned since the cluster found no node for it.
// The cluster is then about to try again.
func (v *View) HasRegainedNode(p *ProcessView) bool {
	return p.LacksNode() && slices.ContainsFunc(v.nodesThatMayRun(p), func(n *InstanceView) bool {
		isArriving := n.State == InstanceChecking || n.State == InstanceChecked
		hasArrived := n.State == InstanceRunning && float64(n.AdmittedAt.UnixMicro())/1e6 > p.Forced
		return isArriving || hasArrived
	})
}

// AwaitsPlannedReturn reports whether a process, or a program with replicas, awaits a planned return. The view should
// have its verdicts.
func (v *View) AwaitsPlannedReturn(name process.Namespec) bool {
	return v.awaitsReturn(name, returnResults{})
}

func (v *View) awaitsReturn(name process.Namespec, results returnResults) bool {
	if _, isVisited := results[name]; !isVisited {
		// The nodes report their dependencies at different times, so the reports may form a cycle for a moment. This
		// preliminary result ends such a cycle.
		results[name] = false
		results[name] = v.computeAwaitsReturn(name, results)
	}
	return results[name]
}

func (v *View) computeAwaitsReturn(name process.Namespec, results returnResults) bool {
	if program, _ := v.FindReplicas(name); program != nil {
		return v.replicasAwaitReturn(program, results)
	}
	p := v.Process(name)
	if p == nil {
		return false
	}
	if len(p.Running) == 0 && v.hasOnlyNodesTakenAway(p) {
		return true
	}
	verdict := v.Verdict(p)
	if awaitsSlowPredecessor(p, verdict) {
		return true
	}
	if verdict.Reason == plan.Halted && verdict.Blocker != nil {
		return v.awaitsReturn(verdict.Blocker.Name, results)
	}
	return slices.ContainsFunc(p.Infos, func(at ProcessAt) bool { return v.dependencyAwaitsReturn(at.Info, results) })
}

// hasOnlyNodesTakenAway reports whether users have taken away every node that may run a process.
func (v *View) hasOnlyNodesTakenAway(p *ProcessView) bool {
	isManaged := v.Application(p.Namespec.Group).Rules.Managed
	isAvailable := func(n *InstanceView) bool {
		ignoresDrain := !isManaged && n.State == InstanceRunning && n.Shutdown == nil
		return !n.IsTakenAway() || ignoresDrain
	}
	nodes := v.nodesThatMayRun(p)
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, isAvailable)
}

// dependencyAwaitsReturn reports whether a process waits for a dependency that awaits a planned return, or that
// starts slowly. info may be nil.
func (v *View) dependencyAwaitsReturn(info *ProcessInfo, results returnResults) bool {
	if info != nil && info.BlockedBy != "" {
		return v.awaitsReturn(process.ParseNamespec(info.BlockedBy), results)
	}
	return info != nil && v.awaitsSlowDependency(info, results)
}

// nodesThatMayRun returns the members that have the process and that its rules allow, whether or not they are up.
func (v *View) nodesThatMayRun(p *ProcessView) []*InstanceView {
	isManaged := v.Application(p.Namespec.Group).Rules.Managed
	return matching(v.Instances, func(n *InstanceView) bool {
		info := p.At(n.Identifier)
		if info == nil || info.Disabled || n.hasLeftForGood() {
			return false
		}
		return !isManaged || v.fitsRules(p, n)
	})
}

func (n *InstanceView) hasLeftForGood() bool {
	return n.DownReason.Kind == HasLeft || n.DownReason.Kind == WasRevoked
}

// replicasAwaitReturn reports whether a program lacks replicas, and each of them awaits a planned return.
func (v *View) replicasAwaitReturn(p *ProgramView, results returnResults) bool {
	missing, unplaced := 0, 0
	for _, r := range p.RegularReplicas() {
		if r.IsStopped || r.Progress == ReplicaReady {
			continue
		}
		missing++
		switch n := v.Instance(r.Identifier); {
		case n == nil:
			unplaced++
		case n.Shutdown == nil && !v.dependencyAwaitsReturn(r.Info, results):
			return false
		}
	}
	return missing > 0 && (unplaced == 0 || v.haveRoomAfterReturn(p, unplaced))
}

// haveRoomAfterReturn reports whether only the nodes that were taken away may take more replicas of a program, and
// whether those nodes have room for count replicas.
func (v *View) haveRoomAfterReturn(p *ProgramView, count int) bool {
	limit := p.Options.MaxPerNode
	away := 0
	for _, identifier := range p.eligibleNodes {
		n := v.Instance(identifier)
		if n == nil || n.hasLeftForGood() || !p.Data.Admits(n.Nick) {
			continue
		}
		held := matching(p.Replicas, func(r ReplicaView) bool { return r.Identifier == identifier && !r.IsStopped })
		isFull := limit > 0 && len(held) >= limit
		switch {
		case isFull:
		case n.IsTakenAway():
			away++
		default:
			return false
		}
	}
	return away > 0 && (limit == 0 || count <= away*limit)
}
