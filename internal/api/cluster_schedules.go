package api

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Each node has its own schedule for a job that is not under QUORUM. A request to the cluster therefore has to
// reach every node that has the job, including those on which no run is in progress.

// nodeSchedule is the schedule of one job on one node.
type nodeSchedule struct {
	job  process.Namespec
	node *cluster.InstanceView
}

// unleasedJobs returns the jobs without QUORUM that the name of a process or a group selects, except for replicas.
// Owners may be nil.
func unleasedJobs(owners Owners, view *cluster.View, wanted process.Namespec) (jobs []*cluster.ProcessView) {
	app := view.Application(wanted.Group)
	if app == nil {
		return nil
	}
	leased := clusterJobs(owners, view, wanted)
	for _, p := range app.Processes {
		if (wanted.WholeGroup() || p.Namespec == wanted) && p.RunsOnSchedule() && !p.IsReplica &&
			!slices.Contains(leased, p.Namespec) {
			jobs = append(jobs, p)
		}
	}
	return jobs
}

// nodesOfJob returns the running nodes on which a job has a schedule and is enabled.
func nodesOfJob(view *cluster.View, job *cluster.ProcessView) (nodes []*cluster.InstanceView) {
	for _, at := range job.Infos {
		node := view.Instance(at.Identifier)
		if at.Info.Job && !at.Info.Disabled && node != nil && node.State == cluster.InstanceRunning {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// stopWithSchedules carries out a stop request, and ends the schedules of the selected jobs on all nodes.
func (s *supvisors) stopWithSchedules(ctx context.Context, r cluster.Request, wanted process.Namespec) (any, error) {
	view := s.node.View()
	jobs := unleasedJobs(s.deps.Owners, view, wanted)
	var wait bool
	switch r := r.(type) {
	case cluster.StopProcesses:
		wait = r.Wait
	case cluster.StopApplication:
		wait = r.Wait
		if len(jobs) > 0 && !view.Application(r.Name).Rules.Managed {
			jobs = nil // The cluster refuses the request.
		}
	}
	// Idle schedules end first, so that no run begins during the stop. A run in progress is left to the cluster,
	// which follows the stop sequence.
	var idle, busy []nodeSchedule
	for _, job := range jobs {
		for _, node := range nodesOfJob(view, job) {
			if slices.Contains(job.Running, node.Identifier) {
				busy = append(busy, nodeSchedule{job: job.Namespec, node: node})
			} else {
				idle = append(idle, nodeSchedule{job: job.Namespec, node: node})
			}
		}
	}
	hasEnded, idleErr := s.endSchedules(ctx, idle, wait)
	result, err := s.stopWithJobs(ctx, r, clusterJobs(s.deps.Owners, view, wanted))
	_, busyErr := s.endSchedules(ctx, busy, wait)
	if (hasEnded || len(busy) > 0) && hasReason(err, cluster.NotRunning) {
		result, err = true, nil
	}
	if scheduleErr := errors.Join(idleErr, busyErr); scheduleErr != nil && !hasReason(err, cluster.StillRunning) {
		return nil, scheduleErr
	}
	return result, err
}

// endSchedules stops jobs on their nodes, and reports whether any of them had a schedule or a run to stop.
func (s *supvisors) endSchedules(ctx context.Context, list []nodeSchedule, wait bool) (hasEnded bool, err error) {
	self := s.node.View().Self.Identifier
	for _, schedule := range list {
		var stopErr error
		if schedule.node.Identifier == self {
			stopErr = s.deps.Supervisor.StopProcess(ctx, schedule.job, wait)
		} else {
			_, stopErr = s.node.Call(ctx, schedule.node.Identifier, "supervisor.stopProcess",
				schedule.job.String(), wait)
		}
		switch {
		case stopErr == nil:
			hasEnded = true
		case !errors.Is(stopErr, process.ErrNotRunning) && rpc.AsFault(stopErr).Code != rpc.NotRunning:
			stopErr = fmt.Errorf("cannot end the schedule of %s on %s: %w", schedule.job, schedule.node.Nick, stopErr)
			err = errors.Join(err, stopErr)
		}
	}
	return hasEnded, err
}
