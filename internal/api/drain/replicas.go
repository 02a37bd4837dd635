package drain

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/process"
)

// unfinishedRunReason is the reason for a job or a manual task that still runs on a drained node.
const unfinishedRunReason = "its run has not ended"

// locateReplicas reports where the replicas among the named processes of the drained node t run or will run. If
// hasWaited is true, the moves should be over, and the result also has all other replicas that are still on the node.
func (d *drainer) locateReplicas(
	ctx context.Context, t topology.Target, names []string, hasWaited bool,
) (list []ops.ProcessChange) {
	if len(d.deps.Cluster.View().Programs) == 0 {
		return nil
	}
	// Without a prediction, the replicas that are still on the node are reported as staying.
	value, _ := d.deps.Cluster.Ask(ctx, cluster.WhatIfDrained{Node: t.Identifier, On: true, ListsStaying: true})
	moves, _ := value.([]cluster.Move)
	predicted := map[process.Namespec]cluster.Move{}
	for _, m := range moves {
		predicted[m.Namespec] = m
	}
	view := d.deps.Cluster.View()
	held := node.MovableReplicas(view, t.Identifier)
	for _, p := range view.Programs {
		for _, r := range p.Replicas {
			isHere := r.Identifier == t.Identifier
			if isHere && r.IsRunningTask && hasWaited {
				list = append(list, ops.ProcessChange{Name: r.Name.String(), Node: t.Name, Reason: unfinishedRunReason})
			}
			if isHere && p.IsManualTask && (r.IsRunningTask || r.Progress != cluster.ReplicaChanging) {
				continue // A run of a manual task does not move.
			}
			if r.IsStopped || !slices.Contains(names, r.Name.String()) && !slices.Contains(held, r.Name) {
				continue
			}
			move := predicted[r.Name]
			to := view.Instance(move.To)
			change := ops.ProcessChange{Name: r.Name.String()}
			isOnItsWay := !hasWaited && r.Progress == cluster.ReplicaChanging
			switch {
			case !isHere && hasWaited && r.Gate().HasFailed: // The replica could not return.
				change.Reason = "it has failed on " + r.Nick + ": " + r.Gate().Reason
			case !isHere && r.Identifier != "" && (r.Progress == cluster.ReplicaReady || isOnItsWay):
				change.Node = r.Nick
			case isHere && node.HasFailedMove(p):
				change.Node = t.Name
				change.Reason = "another replica of its program has failed after its move"
			case isHere && r.HeldBack != "":
				change.Node = t.Name
				change.Reason = r.HeldBack
			case !hasWaited && to != nil && move.Reason == "":
				change.Node = to.Nick
			case isHere:
				change.Node = t.Name
				change.Reason = cmp.Or(move.Reason, r.Reason, notMovedReason)
			case r.Progress == cluster.ReplicaStuck && r.Info != nil && p.Running == 0 && p.Options.AllowsSpare() &&
				p.Options.MaxPerNode != 1: // The replica may have failed beside its spare.
				change.Reason = r.Reason + d.deps.AdviseOnConflict(ctx, r, r.Info)
			default:
				change.Reason = r.Reason
			}
			list = append(list, change)
		}
		if hasWaited {
			list = append(list, remainingSurplus(p, t)...)
		}
	}
	return list
}

// remainingSurplus returns the processes of a program that should end with the drain of t, but are still up there.
func remainingSurplus(p *cluster.ProgramView, t topology.Target) (list []ops.ProcessChange) {
	for _, r := range p.Surplus {
		if r.Identifier != t.Identifier || r.Info.State.IsStopped() {
			continue
		}
		change := ops.ProcessChange{Name: r.Name.String(), Node: t.Name, Reason: r.Reason}
		if !p.IsService() {
			change.Reason = unfinishedRunReason
		} else if p.Options.IsOnAllNodes {
			change.Reason = "it has replicas=all, and stops when the other programs have left"
		}
		list = append(list, change)
	}
	return list
}
