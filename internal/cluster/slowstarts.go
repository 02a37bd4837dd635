package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// A program may take minutes to start, like a database after a reboot. Its own timeouts decide when that is too long.
// Until then, nothing is wrong with the processes that wait for it. This file finds those, which only delays alerts.

// awaitsSlowDependency reports whether a process waits for a dependency whose start is under way.
func (v *View) awaitsSlowDependency(info *ProcessInfo, results returnResults) bool {
	return slices.ContainsFunc(info.Awaited.Names(), func(awaited string) bool {
		name := process.ParseNamespec(awaited)
		return v.isStarting(name) || v.awaitsReturn(name, results)
	})
}

// isStarting reports whether a process, or a replica of a program, is STARTING and waits for nothing but itself.
func (v *View) isStarting(name process.Namespec) bool {
	isUnderWay := func(info *ProcessInfo) bool {
		return info != nil && info.State == process.Starting && !info.WaitsForOthers
	}
	if program, replicas := v.FindReplicas(name); program != nil {
		return slices.ContainsFunc(replicas, func(r ReplicaView) bool { return isUnderWay(r.Info) })
	}
	p := v.Process(name)
	return p != nil && slices.ContainsFunc(p.Infos, func(at ProcessAt) bool { return isUnderWay(at.Info) })
}

// awaitsSlowPredecessor reports whether a process that had found no node now waits for an earlier process of the
// start sequence that is up. It is shown as FATAL until its turn.
func awaitsSlowPredecessor(p *ProcessView, verdict plan.Verdict) bool {
	return p.LacksNode() && verdict.Act == plan.Wait && verdict.Blocker != nil && len(verdict.Blocker.UpOn) > 0
}
