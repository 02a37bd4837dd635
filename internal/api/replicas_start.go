package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the starts of Supervisor's and Supvisors' methods that need more than a request to the scheduler.

// findReplicatedJob returns the job with replicas that a name selects, or nil.
func findReplicatedJob(view *cluster.View, name process.Namespec) *cluster.ProgramView {
	if p, _ := view.FindReplicas(name); p != nil && p.Options.IsJob {
		return p
	}
	return nil
}

// runReplicatedJob resumes the schedule of a job in a cluster, and runs the job once: on this node if it has the job's
// current version, and otherwise on another node.
func runReplicatedJob(ctx context.Context, deps *Deps, job *cluster.ProgramView, wait bool) error {
	name := process.Namespec{Group: job.Name.Group, Process: job.Options.ReplicaName(job.Name.Process, 0)}
	self := deps.Cluster.View().Self.Identifier
	peers := slices.DeleteFunc(slices.Clone(job.Replicas), func(r cluster.ReplicaView) bool {
		return r.Info == nil || r.Identifier == self || r.Progress == cluster.ReplicaStuck
	})
	isRunning := func(r cluster.ReplicaView) bool { return r.Info.State.IsRunning() }
	// A second run would wait for the lease, and begin when the first one has ended.
	if isSingleJob(job) && (slices.ContainsFunc(peers, isRunning) || len(job.Lingering) > 0) {
		return process.ErrAlreadyStarted
	}
	isOutdated := func(o cluster.Offer) bool { return o.Identifier == self && o.IsOutdated }
	_, err := deps.Supervisor.Process(name)
	if err == nil && !slices.ContainsFunc(job.Offers, isOutdated) || len(peers) == 0 {
		return deps.Supervisor.StartProcess(ctx, name, wait)
	}
	// Unlike startProcess, start_args never passes the request on, so two nodes cannot send it back and forth.
	_, err = deps.Cluster.Call(ctx, peers[0].Identifier, "supvisors.start_args", name.String(), "", wait)
	return err
}

// startReplicatedJob carries out a request to start or restart a job with replicas. The scheduler only resumes the
// schedule, so the run follows as a second step.
func (s *supvisors) startReplicatedJob(ctx context.Context, r cluster.Request, name process.Namespec) (any, error) {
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
	job := findReplicatedJob(s.node.View(), name)
	if job == nil || err != nil && !hasReason(err, cluster.AlreadyStarted) {
		return result, err
	}
	return true, withSubject(name.String(), runReplicatedJob(ctx, &s.deps, job, wait))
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
