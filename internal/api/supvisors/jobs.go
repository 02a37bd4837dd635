package supvisors

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
)

// The cluster core only starts and stops single runs of a scheduled job. If the job has the partition policy
// QUORUM, the functions in this file also stop or resume its cluster-wide schedule.

// submitWithJobs sends a request to the cluster, and stops or resumes the schedules of the jobs that the
// request names.
func (s *service) submitWithJobs(ctx context.Context, r cluster.Request) (any, error) {
	view := s.node.View()
	switch r := r.(type) {
	case cluster.StopProcesses:
		return s.stopAndConfirm(ctx, r, process.ParseNamespec(r.Namespec))
	case cluster.StopApplication:
		return s.stopAndConfirm(ctx, r, process.Namespec{Group: r.Name})
	case cluster.StartProcesses:
		return s.startProcessesWithJobs(ctx, r, process.ParseNamespec(r.Namespec))
	case cluster.RestartProcesses:
		return s.startProcessesWithJobs(ctx, r, process.ParseNamespec(r.Namespec))
	case cluster.StartApplication:
		return s.startWithJobs(ctx, r, view.Application(r.Name))
	case cluster.RestartApplication:
		return s.startWithJobs(ctx, r, view.Application(r.Name))
	}
	return s.node.Ask(ctx, r)
}

// stopWithJobs stops the schedules of the jobs before it submits the stop request, so that no new run starts.
// Stopping the schedule of a job that is not running counts as a successful stop.
func (s *service) stopWithJobs(ctx context.Context, r cluster.Request, jobs []process.Namespec) (any, error) {
	if len(jobs) == 0 {
		return s.node.Ask(ctx, r)
	}
	wasScheduled := slices.ContainsFunc(jobs, func(ns process.Namespec) bool { return !s.isJobStopped(ns) })
	scheduleErr := s.deps.Owners.StopJobs(ctx, carrier.Command(ctx), jobs)
	result, err := s.node.Ask(ctx, r)
	switch {
	case scheduleErr != nil:
		return nil, scheduleErr
	case wasScheduled && faults.HasReason(err, cluster.NotRunning):
		return true, nil
	}
	return result, err
}

// startProcessesWithJobs resumes the schedules of the jobs that ns selects, and submits the start request.
func (s *service) startProcessesWithJobs(ctx context.Context, r cluster.Request, ns process.Namespec) (any, error) {
	if clusterjobs.FindReplicated(s.node.View(), ns) != nil {
		return s.startReplicatedJob(ctx, r, ns)
	}
	s.resumeJobs(clusterjobs.Leased(s.deps.Owners, s.node.View(), ns))
	result, err := s.node.Ask(ctx, r)
	// A job that the request names may have finished or failed its run already, which does not end a schedule.
	hasRunEnded := !ns.WholeGroup() && faults.HasReason(err, cluster.NotRunning)
	if err == nil || hasRunEnded || faults.HasReason(err, cluster.AlreadyStarted) {
		_, resumeErr := s.resumeJobsOf(ctx, ns)
		err = cmp.Or(err, resumeErr)
	}
	return result, err
}

// startWithJobs resumes the jobs of an application and submits the start request. If the application has jobs
// but no start sequence, resuming the jobs counts as a successful start. app may be nil.
func (s *service) startWithJobs(ctx context.Context, r cluster.Request, app *cluster.ApplicationView) (any, error) {
	if app == nil {
		return s.node.Ask(ctx, r)
	}
	hasResumed := s.resumeJobs(clusterjobs.Leased(s.deps.Owners, s.node.View(), process.Namespec{Group: app.Name}))
	isSequenced := func(p *cluster.ProcessView) bool { return p.Rules.StartSequence > 0 && !p.RunsOnSchedule() }
	result, err := s.node.Ask(ctx, r)
	if faults.HasReason(err, cluster.NotManaged) {
		return result, err
	}
	// A restart has just stopped the schedules of the jobs that were running, so they must be resumed.
	hasJobs, resumeErr := s.resumeJobsOf(ctx, process.Namespec{Group: app.Name})
	hasStartedNothing := faults.HasReason(err, cluster.AbnormalTermination) || faults.HasReason(err, cluster.NotRunning)
	hasReplicas := len(s.node.View().ProgramsOf(app.Name)) > 0
	if (hasResumed || hasJobs) && hasStartedNothing && !hasReplicas && !slices.ContainsFunc(app.Processes, isSequenced) {
		result = true
		err = nil
	}
	return result, cmp.Or(err, resumeErr)
}

// resumeJobs resumes the schedules of the stopped jobs in the list, and reports whether any job was stopped.
func (s *service) resumeJobs(jobs []process.Namespec) bool {
	stopped := slices.DeleteFunc(jobs, func(ns process.Namespec) bool { return !s.isJobStopped(ns) })
	if len(stopped) > 0 {
		s.deps.Owners.ResumeJobs(stopped)
	}
	return len(stopped) > 0
}

func (s *service) isJobStopped(ns process.Namespec) bool {
	return s.deps.Owners.Ownership(ns).Job.Stopped
}

// resumeJobsOf resumes the jobs without QUORUM that the name of a process or a group selects, and reports whether
// there are such jobs.
func (s *service) resumeJobsOf(ctx context.Context, wanted process.Namespec) (hasJobs bool, err error) {
	jobs := clusterjobs.Unleased(s.deps.Owners, s.node.View(), wanted)
	for _, job := range jobs {
		err = errors.Join(err, clusterjobs.ResumeEverywhere(ctx, s.deps.Supervisor, s.node, job))
	}
	return len(jobs) > 0, err
}
