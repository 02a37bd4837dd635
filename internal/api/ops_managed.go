package api

import (
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
)

// This file describes managed processes for ops.status, ops.apps, ops.why and ops.nodes. It asks no other node, so that
// a node that hangs causes no delay.

// managedStatus implements the option managed of ops.status.
func (o *operations) managedStatus(names pattern.List) []ops.ProcessStatus {
	view, now, all := o.nodes.View(), time.Now(), []ops.ProcessStatus{}
	for _, app := range view.Applications {
		for _, p := range view.ManagedProcessesOf(app.Name) {
			if names.Has(p.Namespec.String()) {
				all = append(all, o.statusOfCopies(view, p, now)...)
			}
		}
	}
	return all
}

// statusOfCopies returns the status of the current copies of a managed process. It reads a local copy that is up from
// the process manager, because the view lags behind it.
func (o *operations) statusOfCopies(
	view *cluster.View, p *cluster.ProcessView, now time.Time,
) (list []ops.ProcessStatus) {
	self := listing.NameNode(view, view.Self.Identifier)
	local, err := o.sup.Process(p.Namespec)
	isUpHere := err == nil && !local.Info.State.IsStopped()
	if isUpHere {
		list = append(list, ops.ProcessStatus{
			ProcessInfo: newProcessInfo(&local.Info, now),
			Node:        self,
			Restarts:    local.Info.Restarts,
			Job:         p.IsJob(),
		})
	}
	for _, c := range listing.CurrentCopies(view, p) {
		if !isUpHere || c.Nick != self && !c.State.IsStopped() {
			list = append(list, newManagedStatus(p, c, now))
		}
	}
	return list
}

func newManagedStatus(p *cluster.ProcessView, c listing.Copy, now time.Time) ops.ProcessStatus {
	description := listing.Description(c.Info, node.Wall(now))
	switch {
	case p.HasOutdatedFailure():
		description = "stopped by a user"
	case c.State != c.Info.State:
		description = p.Explanation()
	}
	return ops.ProcessStatus{
		ProcessInfo: ops.ProcessInfo{
			Name:        p.Namespec.Process,
			Group:       p.Namespec.Group,
			Start:       listing.ClampSeconds(c.Info.Start),
			Stop:        listing.ClampSeconds(c.Info.Stop),
			Now:         epoch(now),
			State:       int(c.State),
			StateName:   c.State.String(),
			SpawnErr:    c.Info.SpawnErr,
			PID:         c.Info.PID,
			Description: description,
		},
		Node:     c.Nick,
		Restarts: c.Info.Restarts,
		Job:      p.IsJob(),
	}
}

func newManagedProgram(view *cluster.View, p *cluster.ProcessView, list doctor.List) ops.AppProgram {
	program := ops.AppProgram{Name: p.Namespec.Process, IsManaged: true, NextRun: doctor.NextRunOf(p)}
	program.Health, program.Problem = list.ManagedHealth(view, p)
	if !p.RunsOnSchedule() && (p.Desired || p.State == process.Running) {
		program.Desired = 1
		if p.State == process.Running {
			program.Running = 1
		}
		if doctor.IsUnhealthy(p) {
			program.Unhealthy = 1
		}
	}
	for _, c := range listing.CurrentCopies(view, p) {
		program.Replicas = append(program.Replicas, ops.AppReplica{
			Name:   p.Namespec.Process,
			Node:   c.Nick,
			State:  c.State.String(),
			PID:    c.Info.PID,
			Reason: listing.ExplainCopy(view, p, c),
		})
	}
	return program
}

// countManagedByNick counts the managed processes that are up and that the caller may see. Jobs do not count.
func countManagedByNick(view *cluster.View, client caller.Caller) map[string]int {
	counts := map[string]int{}
	for _, app := range view.Applications {
		for _, p := range listing.VisibleManaged(view, client, app.Name) {
			for _, identifier := range p.Running {
				if !p.IsJob() {
					counts[listing.NameNode(view, identifier)]++
				}
			}
		}
	}
	return counts
}
