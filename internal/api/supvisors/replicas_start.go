package supvisors

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the starts of replicas that need more than a request to the scheduler.

// startReplicatedJob carries out a request to start or restart a job with replicas. The scheduler only resumes the
// schedule, so the run follows as a second step.
func (s *service) startReplicatedJob(ctx context.Context, r cluster.Request, name process.Namespec) (any, error) {
	var wait bool
	switch request := r.(type) {
	case cluster.StartProcesses:
		wait = request.Wait
	case cluster.RestartProcesses:
		wait = request.Wait
		request.Wait = true // The current run must have ended before the next one can begin.
		r = request
	}
	result, err := s.node.Ask(ctx, r)
	job := clusterjobs.FindReplicated(s.node.View(), name)
	if job == nil || err != nil && !faults.HasReason(err, cluster.AlreadyStarted) {
		return result, err
	}
	return true, faults.WithSubject(name.String(), clusterjobs.RunReplicated(ctx, s.deps.Supervisor, s.deps.Cluster, job, wait))
}

// findStoppedReplica returns the name of the first stopped replica that matches, or "". It ignores jobs, and programs
// with replicas=all, whose name stands for several processes.
func findStoppedReplica(view *cluster.View, matches func(name string) bool) string {
	for _, p := range view.Programs {
		if p.Options.IsJob || p.Options.IsOnAllNodes {
			continue
		}
		for _, r := range p.Replicas {
			if r.Info != nil && r.Progress == cluster.ReplicaStopped && matches(r.Name.String()) {
				return r.Name.String()
			}
		}
	}
	return ""
}
