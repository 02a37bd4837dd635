package supvisors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent/carrier"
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

// stopWithSchedules carries out a stop request, and ends the schedules of the selected jobs on all nodes.
func (s *service) stopWithSchedules(ctx context.Context, r cluster.Request, wanted process.Namespec) (any, error) {
	view := s.node.View()
	jobs := clusterjobs.Unleased(s.deps.Owners, view, wanted)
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
		for _, node := range clusterjobs.Nodes(view, job) {
			if slices.Contains(job.Running, node.Identifier) {
				busy = append(busy, nodeSchedule{job: job.Namespec, node: node})
			} else {
				idle = append(idle, nodeSchedule{job: job.Namespec, node: node})
			}
		}
	}
	hasEnded, idleErr := s.endSchedules(ctx, idle, wait)
	result, err := s.stopWithJobs(ctx, r, clusterjobs.Leased(s.deps.Owners, view, wanted))
	_, busyErr := s.endSchedules(ctx, busy, wait)
	if (hasEnded || len(busy) > 0) && faults.HasReason(err, cluster.NotRunning) {
		result, err = true, nil
	}
	if scheduleErr := errors.Join(idleErr, busyErr); scheduleErr != nil && !faults.HasReason(err, cluster.StillRunning) {
		return nil, scheduleErr
	}
	return result, err
}

// endSchedules stops jobs on their nodes, and reports whether any of them had a schedule or a run to stop.
func (s *service) endSchedules(ctx context.Context, list []nodeSchedule, wait bool) (hasEnded bool, err error) {
	self := s.node.View().Self.Identifier
	for _, schedule := range list {
		var stopErr error
		if schedule.node.Identifier == self {
			stopErr = s.deps.Supervisor.StopProcess(ctx, carrier.Command(ctx), schedule.job, wait)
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
