package supervisor

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// The cluster owns the schedule of a job (a process with a schedule) that has the QUORUM strategy. A user's
// stop or start on one node therefore applies to all nodes.

// withClusterSchedule wraps a start or stop operation, so that for a QUORUM job it also resumes or stops the
// schedule on all nodes.
func (s *Supervisor) withClusterSchedule(cmd intent.Command, run bool, op operation) operation {
	return func(ctx context.Context, m *proc) (waitFunc, error) {
		finish, err := op(ctx, m)
		if isRejected(err) {
			return finish, err
		}
		if failure := s.shareSchedules(ctx, cmd, run, m); failure != nil {
			return nil, failure
		}
		return finish, err
	}
}

// shareSchedules resumes or stops the schedules of the QUORUM jobs in list on all nodes of the cluster.
func (s *Supervisor) shareSchedules(ctx context.Context, cmd intent.Command, run bool, list ...*proc) error {
	jobs := s.clusterJobs(list)
	if len(jobs) == 0 || cmd.IsFromCluster {
		return nil
	}
	// A stop that stayed in this node's state file would override a later start on another node.
	s.jobs.clearStops(jobs...)
	if run || cmd.Restart != nil {
		s.deps.Leases.ResumeJobs(namespecsOf(jobs))
		return nil
	}
	return s.deps.Leases.StopJobs(ctx, cmd, namespecsOf(jobs))
}

// clusterJobs returns the QUORUM jobs in list. It skips disabled jobs, because disabling applies to one node
// only, and replicas, whose stops the scheduler stores.
func (s *Supervisor) clusterJobs(list []*proc) (jobs []*proc) {
	if s.deps.Leases == nil {
		return nil
	}
	for _, m := range list {
		if isJob(m.spec) && !m.isReplica() && s.deps.Leases.LocalOwnership(m.spec).Leased && !m.Info().Disabled {
			jobs = append(jobs, m)
		}
	}
	return jobs
}

// failClusterJobs sets err in the results that belong to the QUORUM jobs in list.
func (s *Supervisor) failClusterJobs(results []Result, list []*proc, err error) {
	names := namespecsOf(s.clusterJobs(list))
	for i, r := range results {
		if slices.Contains(names, process.Namespec{Group: r.Group, Process: r.Name}) {
			results[i].Err = err
		}
	}
}

// resumeRemovedJobs withdraws the stops that this node has requested for jobs that it has removed. Supervisor's client
// stops a group before it removes or replaces it, and that must not end the job on the other nodes.
func (s *Supervisor) resumeRemovedJobs(list []*proc) {
	if jobs := s.clusterJobs(list); len(jobs) > 0 {
		s.deps.Leases.WithdrawStops(namespecsOf(jobs))
	}
}

func namespecsOf(list []*proc) []process.Namespec {
	names := make([]process.Namespec, len(list))
	for i, m := range list {
		names[i] = m.namespec()
	}
	return names
}
