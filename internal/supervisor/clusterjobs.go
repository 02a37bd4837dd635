package supervisor

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// The schedule of a job under QUORUM belongs to the cluster, so a user's stop or start on one node applies to all.

// sharing returns an operation that also applies a user's start or stop of a job under QUORUM to the cluster.
func (s *Supervisor) sharing(run bool, op operation) operation {
	return func(ctx context.Context, m *managed) (rest, error) {
		finish, err := op(ctx, m)
		if refused(err) {
			return finish, err
		}
		if failure := s.shareSchedules(ctx, run, m); failure != nil {
			return nil, failure
		}
		return finish, err
	}
}

// shareSchedules resumes or stops, in the whole cluster, those of the processes that are jobs under QUORUM.
func (s *Supervisor) shareSchedules(ctx context.Context, run bool, list ...*managed) error {
	jobs := s.clusterJobs(list)
	if len(jobs) == 0 || child.IsForCluster(ctx) {
		return nil
	}
	s.jobs.forget(jobs...) // A stop in the node's own file would outlast a start on another node.
	if run || restartOf(ctx) != nil {
		s.deps.Leases.ResumeJobs(namespecsOf(jobs))
		return nil
	}
	return s.deps.Leases.StopJobs(ctx, namespecsOf(jobs))
}

// clusterJobs returns the jobs under QUORUM in a list. It leaves out disabled ones, because that concerns one node.
func (s *Supervisor) clusterJobs(list []*managed) (jobs []*managed) {
	if s.deps.Leases == nil {
		return nil
	}
	for _, m := range list {
		if isJob(m.spec) && s.deps.Leases.Ownership(m.namespec()).Leased && !m.Info().Disabled {
			jobs = append(jobs, m)
		}
	}
	return jobs
}

// failClusterJobs gives the results of the jobs under QUORUM in a list an error.
func (s *Supervisor) failClusterJobs(results []Result, list []*managed, err error) {
	names := namespecsOf(s.clusterJobs(list))
	for i, r := range results {
		if slices.Contains(names, process.Namespec{Group: r.Group, Process: r.Name}) {
			results[i].Err = err
		}
	}
}

// resumeRemovedJobs withdraws the stops that this node has requested for jobs that it has removed. Supervisor's client
// stops a group before it removes or replaces it, and that must not end the job on the other nodes.
func (s *Supervisor) resumeRemovedJobs(list []*managed) {
	if jobs := s.clusterJobs(list); len(jobs) > 0 {
		s.deps.Leases.WithdrawStops(namespecsOf(jobs))
	}
}

func namespecsOf(list []*managed) []process.Namespec {
	names := make([]process.Namespec, len(list))
	for i, m := range list {
		names[i] = m.namespec()
	}
	return names
}
