package supervisor

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// An update does not stop the job of an app. If the new version has the job, a new proc takes over its actor, and with
// it the current run, the schedule and the last result. Otherwise the job is retired: it begins no further run, and is
// removed when the current one has ended. A version that has the job again cancels the retirement.
// An update treats the manual task of an app as a job without a schedule.

// hasRunToFinish reports whether m is a job or a manual task of an app, and has a run that an update lets finish.
func (m *proc) hasRunToFinish() bool {
	info := m.Info()
	return m.spec.KeepsRunInDeploy() && info.State.IsRunning() && !isAwaitingStart(info)
}

// fitsTemplate reports whether t, which may be nil, has a job that can take over from m.
func (m *proc) fitsTemplate(t *config.ReplicaTemplate) bool {
	return t != nil && t.IsJob == isJob(m.spec) && t.First.IsTask == m.spec.IsTask && t.HasReplica(m.spec.Name) &&
		(!t.HasAutoPort || m.spec.Replica.Port != 0)
}

// isPaused reports whether m is a job that must begin no run on this node.
func (s *Supervisor) isPaused(m *proc) bool {
	return m.spec.IsAppJob() && (m.isRetired.Load() || m.isLeaving.Load() || s.offers.get(m.programName()).IsOutdated ||
		s.areJobsHeld(m.spec.App.Name))
}

// sparesRun reports whether the update lets a run of m finish. The run cannot finish if another kind of process needs
// the job's name at once, which a manual task does not. Nor can it finish if the sockets change, because the actor owns
// the sockets.
func (u *update) sparesRun(m *proc) bool {
	if !m.spec.KeepsRunInDeploy() || u.recreate || !u.started.Load() {
		return false
	}
	if next := u.spec(m.spec.Name); next != nil {
		return next.KeepsRunInDeploy() && next.IsTask == m.spec.IsTask && slices.Equal(next.Sockets, m.spec.Sockets)
	}
	t := u.template(m.spec.Program)
	return t == nil || !t.HasReplica(m.spec.Name) || m.fitsTemplate(t) || isJob(m.spec) && t.First.IsTask
}

// updateJobs passes on or retires the jobs among the named processes, and returns the names of the processes that are
// still to be stopped and replaced.
func (u *update) updateJobs(ctx context.Context, names []string) ([]string, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	jobs := slices.DeleteFunc(u.active(names), func(m *proc) bool { return !m.spec.KeepsRunInDeploy() })
	if len(jobs) == 0 {
		return names, nil
	}
	if u.State() != Running || u.ended {
		return nil, fmt.Errorf("update group %s: %w", u.name, ErrShuttingDown)
	}
	if err := u.followReplicas(); err != nil {
		return nil, err
	}
	names = slices.Clone(names)
	for _, m := range jobs {
		if !u.sparesRun(m) {
			u.rememberJob(m)
			continue
		}
		if next := u.spec(m.spec.Name); next != nil {
			u.passOnJob(m, next)
		} else {
			u.retireJob(ctx, m)
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == m.spec.Name })
	}
	return names, nil
}

// passOnJob replaces m by a proc with the same actor and a new spec. The caller must hold mu.
func (s *Supervisor) passOnJob(m *proc, spec *process.Spec) {
	next := &proc{
		Actor:         m.Actor,
		spec:          spec,
		effectiveSpec: spec,
		groupPriority: m.groupPriority,
		stopRequested: m.stopRequested,
		owner:         m.owner,
	}
	next.lastStop.Store(m.lastStop.Load())
	next.pendingStart.Store(m.pendingStart.Load())
	next.memoryRestarts.Store(m.memoryRestarts.Load())
	m.stopWatchingFiles()
	s.watchFiles(next, nil)
	s.watchMemory(next)
	if len(spec.Dependencies) > 0 && !s.hasDependencies() {
		close(s.dependenciesSeen)
	}
	m.SetNextSpec(spec)
	m.owner.Store(next)
	g := s.current.Load().named(spec.Group)
	procs := slices.Clone(g.procs)
	procs[slices.Index(procs, m)] = next
	s.replaceGroups(s.current.Load().replacing(g.withProcs(procs)))
	s.cancelRemoval(m)
	next.CheckSchedule()
	if isJob(spec) {
		s.jobs.recordRuns(s.work, spec, next.Info())
	}
}

// retireJob removes a job now, or when its run has ended. The caller must hold mu.
func (s *Supervisor) retireJob(ctx context.Context, m *proc) {
	m.isRetired.Store(true)
	failed := callAll(ctx, []*proc{m}, func(m *proc, ctx context.Context) error {
		return m.Hold(context.WithoutCancel(ctx), true)
	})
	switch {
	case len(failed) == 0 && isFullyStopped(m.Info()):
		s.remove(m)
	case !m.obsolete:
		m.obsolete = true
		if s.work.Err() == nil { // Otherwise the daemon ends, or the next binary completes the removal.
			s.background.Go(func() { s.removeStopped(m) })
		}
	}
}

// rememberJob keeps the state of a job that is being removed, because a rollback may bring the job back. The caller
// must hold mu.
func (s *Supervisor) rememberJob(m *proc) {
	if !m.spec.IsAppJob() {
		return
	}
	g := s.current.Load().named(m.spec.Group)
	g.formerJobs.Store(m.spec.Name, &process.FormerJob{Options: m.spec.Job, Info: m.Info()})
	s.jobs.drop(func(name string) bool { return name == m.namespec().String() })
}

// retiredOffers returns an offer without replicas for each program of which only a retired job is left. Through it,
// users on all nodes can still see and stop the run.
func (g *group) retiredOffers() (offers []process.ReplicatedProgram) {
	for _, m := range g.procs {
		if m.isRetired.Load() && findTemplate(g.config.Replicated, m.spec.Program) == nil {
			offers = append(offers, process.ReplicatedProgram{
				Group:          m.spec.Group,
				Program:        m.spec.Program,
				ReplicaOptions: process.ReplicaOptions{IsExclusive: m.spec.Replica.IsExclusive},
				Version:        m.spec.App.Version,
				IsManualTask:   m.spec.IsTask,
				IsRetired:      true,
			})
		}
	}
	return offers
}

// resumeJob resumes the schedule of a job that one version has removed, and another has brought back.
func (g *group) resumeJob(program string) {
	for _, m := range g.procs {
		if m.spec.Program == program && m.spec.IsAppJob() {
			m.CheckSchedule()
		}
	}
}

// keepGroupForRuns turns the removal of a group in which a job runs into the removal of its processes.
// removeEmptyGroup later completes it.
func (u *update) keepGroupForRuns() {
	g := u.current.Load().named(u.name)
	if u.configured != nil || g == nil || !slices.ContainsFunc(g.procs, (*proc).hasRunToFinish) {
		return
	}
	empty := g.config
	empty.Specs = nil
	empty.Replicated = nil
	u.configured = &empty
	u.target = &empty
}

// removeEmptyGroup removes a group that is not configured any more, if nothing is left in it.
func (s *Supervisor) removeEmptyGroup(name string) {
	g := s.current.Load().named(name)
	_, isConfigured := s.loaded.Load().Group(name)
	if g != nil && !isConfigured && len(g.procs) == 0 && len(g.config.Replicated) == 0 {
		_ = s.RemoveGroup(s.work, name) // An error means that the group is gone, or that the daemon ends.
	}
}

// EndRuns makes Update stop the running jobs of the groups that it removes, as an undeploy requires.
func (t *Trial) EndRuns() { t.endsRuns = true }

// recordRuns records the runs that an update has left on another version.
func (t *Trial) recordRuns(u *update) {
	g := u.current.Load().named(u.name)
	if g == nil {
		return
	}
	for _, m := range g.procs {
		switch next := u.spec(m.spec.Name); {
		case !m.hasRunToFinish():
		case next == nil && m.spec.IsTask:
			t.recordSkipped(m.namespec(), LeftRetiredTask)
		case next == nil:
			t.recordSkipped(m.namespec(), LeftRetiredJob)
		case next.App.Version == m.startedSpec().App.Version:
		case m.spec.IsTask:
			t.recordSkipped(m.namespec(), LeftRunningTask)
		default:
			t.recordSkipped(m.namespec(), LeftRunningJob)
		}
	}
}
