package api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// The cluster core starts and stops only runs. For a job under QUORUM, a request also concerns the schedule.

// askWithJobs brings a request before the cluster, and stops or resumes the jobs under QUORUM that it names.
func (s *supvisors) askWithJobs(ctx context.Context, r cluster.Request) (any, error) {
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

// stopWithJobs ends the schedules first, so that no run follows. Between two runs, that is all there is to stop.
func (s *supvisors) stopWithJobs(ctx context.Context, r cluster.Request, jobs []process.Namespec) (any, error) {
	if len(jobs) == 0 {
		return s.node.Ask(ctx, r)
	}
	wasScheduled := slices.ContainsFunc(jobs, func(ns process.Namespec) bool { return !s.isJobStopped(ns) })
	scheduleErr := s.deps.Owners.StopJobs(ctx, jobs)
	result, err := s.node.Ask(ctx, r)
	switch {
	case scheduleErr != nil:
		return nil, scheduleErr
	case wasScheduled && hasReason(err, cluster.NotRunning):
		return true, nil
	}
	return result, err
}

// startProcessesWithJobs resumes the jobs that a name of a process or a group stands for, and starts the processes.
func (s *supvisors) startProcessesWithJobs(ctx context.Context, r cluster.Request, ns process.Namespec) (any, error) {
	s.resumeJobs(clusterJobs(s.deps.Owners, s.node.View(), ns))
	result, err := s.node.Ask(ctx, r)
	if ns.WholeGroup() && (err == nil || hasReason(err, cluster.AlreadyStarted)) {
		_, resumeErr := s.resumeJobsOf(ctx, ns.Group)
		err = cmp.Or(err, resumeErr)
	}
	return result, err
}

// startWithJobs resumes the jobs of an application, which may be nil. If the application has no start sequence, that is
// all there is to start.
func (s *supvisors) startWithJobs(ctx context.Context, r cluster.Request, app *cluster.ApplicationView) (any, error) {
	if app == nil {
		return s.node.Ask(ctx, r)
	}
	hasResumed := s.resumeJobs(clusterJobs(s.deps.Owners, s.node.View(), process.Namespec{Group: app.Name}))
	isSequenced := func(p *cluster.ProcessView) bool { return p.Rules.StartSequence > 0 && !p.RunsOnSchedule() }
	result, err := s.node.Ask(ctx, r)
	if hasReason(err, cluster.NotManaged) {
		return result, err
	}
	hasJobs, resumeErr := s.resumeJobsOf(ctx, app.Name) // The stop of a restart has ended the schedules of its runs.
	hasStartedNothing := hasReason(err, cluster.AbnormalTermination) || hasReason(err, cluster.NotRunning)
	if (hasResumed || hasJobs) && hasStartedNothing && !slices.ContainsFunc(app.Processes, isSequenced) {
		result = true
		err = nil
	}
	return result, cmp.Or(err, resumeErr)
}

// resumeJobs resumes those of the jobs that are stopped, and reports whether there were any.
func (s *supvisors) resumeJobs(jobs []process.Namespec) bool {
	stopped := slices.DeleteFunc(jobs, func(ns process.Namespec) bool { return !s.isJobStopped(ns) })
	if len(stopped) > 0 {
		s.deps.Owners.ResumeJobs(stopped)
	}
	return len(stopped) > 0
}

func (s *supvisors) isJobStopped(ns process.Namespec) bool {
	return s.deps.Owners.Ownership(ns).Job.Stopped
}

// stopRunElsewhere completes the local stop of a job under QUORUM, whose result is stopErr: it stops the run that is
// under way on another node.
func (p *programs) stopRunElsewhere(ctx context.Context, ns process.Namespec, wait bool, stopErr error) error {
	if p.deps.Owners == nil || stopErr != nil && !errors.Is(stopErr, process.ErrNotRunning) {
		return stopErr
	}
	view := p.deps.Cluster.View()
	isOther := func(identifier string) bool { return identifier != view.Self.Identifier }
	if len(clusterJobs(p.deps.Owners, view, ns)) == 0 || !slices.ContainsFunc(view.Process(ns).Running, isOther) {
		return stopErr
	}
	_, err := p.deps.Cluster.Ask(ctx, cluster.StopProcesses{Namespec: ns.String(), Wait: wait})
	if hasReason(err, cluster.NotRunning) {
		return stopErr
	}
	return err
}

// clusterJobs returns the jobs under QUORUM that a name of a process or a group stands for. Owners may be nil.
func clusterJobs(owners Owners, view *cluster.View, wanted process.Namespec) (jobs []process.Namespec) {
	app := view.Application(wanted.Group)
	if owners == nil || app == nil {
		return nil
	}
	for _, p := range app.Processes {
		if (wanted.WholeGroup() || p.Namespec == wanted) && p.IsJob() && owners.Ownership(p.Namespec).Leased {
			jobs = append(jobs, p.Namespec)
		}
	}
	return jobs
}

func hasReason(err error, reason cluster.Reason) bool {
	refusal, ok := errors.AsType[*cluster.RequestError](err)
	return ok && refusal.Reason == reason
}
