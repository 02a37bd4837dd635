package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// operation initiates an action, such as a start or a stop, on one process. Its context is never canceled, so
// an action with several steps is not abandoned halfway. The returned waitFunc waits for the action to
// complete, and is nil if there is nothing to wait for.
type operation func(context.Context, *proc) (waitFunc, error)

// waitFunc waits until the action that an operation has initiated is complete.
type waitFunc func(context.Context) error

// commandOperation is an operation that starts or stops a process, and therefore needs the command.
type commandOperation func(context.Context, intent.Command, *proc) (waitFunc, error)

// forCommand returns the operation that runs op for cmd.
func forCommand(cmd intent.Command, op commandOperation) operation {
	return func(ctx context.Context, m *proc) (waitFunc, error) { return op(ctx, cmd, m) }
}

// begin runs the operation on m. It returns an *unresponsiveError if the actor does not respond within
// actorTimeout.
func (op operation) begin(ctx context.Context, m *proc) (waitFunc, error) {
	finish, err := op(child.WithBusyTimeout(context.WithoutCancel(ctx), actorTimeout), m)
	if errors.Is(err, child.ErrUnresponsive) {
		err = &unresponsiveError{proc: m, err: err}
	}
	return finish, err
}

// StartProcess starts a process and, if wait is true, waits until it is RUNNING. It returns ErrBadName or an
// error of child.Actor.Start. While waiting, it may also return a *child.SpawnError, or ErrAbnormalTermination
// if another caller stops the process. The name of a replica or a replicated program goes to Deps.Replicas.
func (s *Supervisor) StartProcess(ctx context.Context, cmd intent.Command, ns process.Namespec, wait bool) error {
	if s.isForScheduler(cmd, ns, true) {
		return s.requestStart(ctx, cmd, ns, wait)
	}
	start := s.withClusterSchedule(cmd, true, s.withDesiredState(cmd, true, s.start))
	return s.applyToOne(ctx, "start", ns, start, wait)
}

// StartProcessArgs is like StartProcess, but appends args to the command line, also for automatic restarts
// (start_args in Supvisors). As in Supvisors, a command that cannot be executed makes the process FATAL.
func (s *Supervisor) StartProcessArgs(
	ctx context.Context, cmd intent.Command, ns process.Namespec, args string, wait bool,
) error {
	isForScheduler := s.isForScheduler(cmd, ns, true)
	if _, err := s.findReplica(ns); args != "" && (err == nil || isForScheduler) {
		return fmt.Errorf("start %s: %w", ns, ErrReplicaArgs)
	}
	if isForScheduler {
		return s.requestStart(ctx, cmd, ns, wait)
	}
	return s.applyToOne(ctx, "start", ns, s.withClusterSchedule(cmd, true,
		s.withDesiredState(cmd, true, func(ctx context.Context, cmd intent.Command, m *proc) (waitFunc, error) {
			if err := m.SetStartArgs(ctx, args); err != nil {
				return nil, err
			}
			rest, err := s.start(ctx, cmd, m)
			var bad *child.CommandError
			if errors.As(err, &bad) {
				_ = m.Fail(ctx, bad.Fault()) // An error means that the process has been removed.
			}
			return rest, err
		})), wait)
}

// StopProcess stops a process and, if wait is true, waits until it has exited.
func (s *Supervisor) StopProcess(ctx context.Context, cmd intent.Command, ns process.Namespec, wait bool) error {
	cmd = stampStop(cmd)
	if s.isForScheduler(cmd, ns, false) {
		return s.requestStop(ctx, cmd, ns, wait)
	}
	if m, err := s.current.Load().find(ns); err == nil && cmd.IsForEveryCopy {
		s.announceStop(ctx, cmd, m)
	}
	stop := s.withClusterSchedule(cmd, false, s.withDesiredState(cmd, false, s.stop))
	return s.applyToOne(ctx, "stop", ns, stop, wait)
}

// SignalProcess sends a signal to a process.
func (s *Supervisor) SignalProcess(ctx context.Context, ns process.Namespec, sig syscall.Signal) error {
	return s.applyToOne(ctx, "signal", ns, signalOperation(sig), false)
}

// StartGroup starts the processes of a group that are not running, in priority order. If wait is true, it
// returns when each is RUNNING or has failed. The results are in start order, except that immediate results
// come first.
func (s *Supervisor) StartGroup(ctx context.Context, cmd intent.Command, name string, wait bool) ([]Result, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return nil, err
	}
	return s.startWithAbsentReplicas(ctx, cmd, name, g.byPriority, wait)
}

// StopGroup stops the running processes of a group and, if wait is true, waits until they have exited.
func (s *Supervisor) StopGroup(ctx context.Context, cmd intent.Command, name string, wait bool) ([]Result, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return nil, err
	}
	if s.deps.Remote != nil {
		s.deps.Remote.StoppingGroup(name)
	}
	cmd.Via = intent.ByGroup
	return applyUnlessRefused(ctx, cmd, s.stopMany, g.byPriority, wait)
}

// SignalGroup sends a signal to the processes of a group that have a child.
func (s *Supervisor) SignalGroup(ctx context.Context, name string, sig syscall.Signal) ([]Result, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return nil, err
	}
	return applyToMany(ctx, g.byPriority, isSignallable, signalOperation(sig), false, nil)
}

// StartAll starts all processes that are not running, ordered by group priority and then by process priority.
// It runs no manual task that has replicas.
func (s *Supervisor) StartAll(ctx context.Context, cmd intent.Command, wait bool) ([]Result, error) {
	list := slices.DeleteFunc(slices.Clone(s.current.Load().all()), func(m *proc) bool { return m.spec.IsTask })
	return s.startWithAbsentReplicas(ctx, cmd, "", list, wait)
}

// StopAll stops all running processes, and the schedules of all jobs. See also HoldsStopOfAll.
func (s *Supervisor) StopAll(ctx context.Context, cmd intent.Command, wait bool) ([]Result, error) {
	list := s.current.Load().all()
	cmd.Via = intent.ByAll
	if cmd.IsStopOfAll() {
		s.setStopOfAll(true)
	}
	return applyUnlessRefused(ctx, cmd, s.stopMany, list, wait)
}

// SignalAll sends a signal to all processes that have a child.
func (s *Supervisor) SignalAll(ctx context.Context, sig syscall.Signal) ([]Result, error) {
	return applyToMany(ctx, s.current.Load().all(), isSignallable, signalOperation(sig), false, nil)
}

// DisableAutorestart turns off autorestart for a process until its group is added again. Supvisors does this
// for managed applications, which the cluster restarts. Replicas keep their setting, since their node restarts them.
func (s *Supervisor) DisableAutorestart(ctx context.Context, ns process.Namespec) error {
	return s.applyToOne(ctx, "disable autorestart of", ns, func(ctx context.Context, m *proc) (waitFunc, error) {
		if m.isReplica() {
			return nil, nil
		}
		spec := *m.effectiveSpec
		spec.Autorestart = process.RestartNever
		return nil, m.SetSpec(ctx, &spec)
	}, false)
}

// EnableAutorestart restores the configured autorestart setting of a process.
func (s *Supervisor) EnableAutorestart(ctx context.Context, ns process.Namespec) error {
	return s.applyToOne(ctx, "enable autorestart of", ns, func(ctx context.Context, m *proc) (waitFunc, error) {
		if m.isReplica() {
			return nil, nil
		}
		return nil, m.SetSpec(ctx, m.effectiveSpec)
	}, false)
}

// SetExtraArgs sets the arguments that are appended to the command line of a process at its next start and
// later starts.
func (s *Supervisor) SetExtraArgs(ctx context.Context, ns process.Namespec, args string) error {
	return s.applyToOne(ctx, "set arguments of", ns, func(ctx context.Context, m *proc) (waitFunc, error) {
		return nil, m.SetExtraArgs(ctx, args)
	}, false)
}

// WriteStdin sends data to the stdin of a process.
func (s *Supervisor) WriteStdin(ctx context.Context, ns process.Namespec, data []byte) error {
	return s.applyToOne(ctx, "write to", ns, func(ctx context.Context, m *proc) (waitFunc, error) {
		if m.Info().State == process.Stopping {
			return nil, process.ErrNotRunning
		}
		return nil, m.WriteStdin(ctx, data)
	}, false)
}

// applyToOne runs an operation on the named process and, if wait is true, waits for its completion. verb
// describes the operation in error messages.
func (s *Supervisor) applyToOne(ctx context.Context, verb string, ns process.Namespec, op operation, wait bool) error {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return err
	}
	wrap := func(err error) error {
		if err != nil {
			return fmt.Errorf("%s %s: %w", verb, ns, err)
		}
		return nil
	}
	if err := ctx.Err(); err != nil {
		return wrap(err)
	}
	finish, err := op.begin(ctx, m)
	if err != nil || finish == nil || !wait {
		return wrap(err)
	}
	return wrap(finish(ctx))
}

// applyToMany initiates op, in order, on each process of list for which wanted returns true. If wait is true,
// it then waits for all of them, so the slowest process determines the duration. If ctx ends, only the wait
// ends, and the error of ctx is returned. Processes that the caller is not authorized for are skipped.
//
// If begun is not nil, it is called before the wait with the processes that accepted the operation or did not
// need it.
func applyToMany(
	ctx context.Context, list []*proc, wanted func(*proc) bool, op operation, wait bool, begun func([]*proc),
) ([]Result, error) {
	results := []Result{}
	if err := ctx.Err(); err != nil {
		return results, err
	}
	// As in Supervisor, the results that require waiting come after the immediate results.
	var later []Result
	var rests []waitFunc
	var done []*proc
	for _, m := range list {
		if !caller.From(ctx).MayAccess(m.spec.Namespec().String()) {
			continue
		}
		if !wanted(m) {
			done = append(done, m)
			continue
		}
		finish, err := op.begin(ctx, m)
		if !isRejected(err) {
			done = append(done, m)
		}
		result := Result{Group: m.spec.Group, Name: m.spec.Name, Err: err}
		if !wait || err != nil || finish == nil {
			results = append(results, result)
			continue
		}
		later = append(later, result)
		rests = append(rests, finish)
	}
	if begun != nil {
		begun(done)
	}
	for i, finish := range rests {
		later[i].Err = finish(ctx)
	}
	return append(results, later...), ctx.Err()
}

func isSignallable(m *proc) bool { return m.Info().State.IsSignallable() }

// canStop reports whether a stop would have an effect: the process is not STOPPED, has a scheduled run, or has
// a pending start.
func canStop(m *proc) bool {
	i := m.Info()
	return i.State != process.Stopped || !i.NextRun.IsZero() || m.pendingStart.Load() != nil ||
		m.dependencyStarts.Load() > 0
}

// startMany starts the processes in list that are not running. A process that is started in the meantime as a
// dependency still gets a result. For a job, startMany only resumes the schedule.
func (s *Supervisor) startMany(ctx context.Context, cmd intent.Command, list []*proc, wait bool) ([]Result, error) {
	replicas, local := s.splitForScheduler(ctx, cmd, list, true)
	if len(replicas) == 0 || ctx.Err() != nil {
		return s.startLocally(ctx, cmd, local, wait)
	}
	// Both kinds start side by side, because either may depend on the other.
	requested := make(chan []Result, 1)
	go func() { requested <- s.requestStarts(ctx, cmd, replicas, wait) }()
	results, err := s.startLocally(ctx, cmd, local, wait)
	return append(results, <-requested...), err
}

// startLocally is the part of startMany that does not involve the scheduler of replicas.
func (s *Supervisor) startLocally(ctx context.Context, cmd intent.Command, list []*proc, wait bool) ([]Result, error) {
	watch := make(map[*proc]*child.Watch, len(list))
	for _, m := range list {
		if w := m.Watch(); !w.Info().State.IsRunning() {
			watch[m] = w
		}
	}
	resumed := map[process.Namespec]*process.Info{}
	start := func(ctx context.Context, m *proc) (waitFunc, error) {
		if err := s.admitStart(cmd, m); err != nil {
			return nil, err
		}
		if m.spec.RunsOnSchedule() {
			_, err := resumeSchedule(ctx, cmd, m)
			resumed[m.namespec()] = new(m.Info())
			return nil, err
		}
		if s.deferStart(ctx, m) {
			return s.startWaiter(m, watch[m]), nil
		}
		rest, err := s.start(ctx, cmd, m)
		if errors.Is(err, process.ErrAlreadyStarted) {
			return s.startWaiter(m, watch[m]), nil
		}
		return rest, err
	}
	results, err := applyToMany(ctx, list, func(m *proc) bool { return watch[m] != nil }, start, wait,
		func(begun []*proc) {
			begun = s.withoutOvertaken(cmd, begun)
			for _, m := range begun {
				// A job may be running only as a dependency of another process, with its schedule still
				// stopped.
				if m.spec.Schedule != "" {
					_ = m.Schedule(ctx, time.Time{}) // The call fails only for a process that was removed.
				}
			}
			s.recordDesiredRun(ctx, cmd, true, begun...)
			_ = s.shareSchedules(ctx, cmd, true, begun...) // Only a stop can fail.
		})
	for i, r := range results {
		if r.Err == nil {
			results[i].Resumed = resumed[process.Namespec{Group: r.Group, Process: r.Name}]
		}
	}
	return results, err
}

// stopMany stops the running processes in list. It also cancels pending restarts of the others, but returns no
// results for them.
func (s *Supervisor) stopMany(ctx context.Context, cmd intent.Command, list []*proc, wait bool) ([]Result, error) {
	cmd = stampStop(cmd)
	list = s.withoutOvertaken(cmd, list)
	s.announceStop(ctx, cmd, list...)
	var shareErr error
	reportStops := sync.OnceValue(s.reserveForStop(ctx, cmd, list))
	stop := forCommand(cmd, s.stopUnnamed)
	results, err := applyToMany(ctx, s.dependentsFirst(list), canStop, stop, wait, func(begun []*proc) {
		begun = s.withoutOvertaken(cmd, begun)
		s.recordDesiredRun(ctx, cmd, false, begun...)
		shareErr = s.shareSchedules(ctx, cmd, false, begun...)
		reportStops() // The stops are stored before the wait, which the client may abandon.
	})
	for _, failed := range reportStops() {
		results = slices.DeleteFunc(results, func(r Result) bool {
			return r.Group == failed.Group && r.Name == failed.Name
		})
		results = append(results, failed)
	}
	if shareErr != nil {
		s.failClusterJobs(results, list, shareErr)
	}
	return slices.DeleteFunc(results, func(r Result) bool { return errors.Is(r.Err, process.ErrNotRunning) }), err
}

func (s *Supervisor) start(ctx context.Context, cmd intent.Command, m *proc) (waitFunc, error) {
	if !m.Info().State.IsRunning() {
		s.startDependenciesExcept(ctx, m, func(dependency process.Namespec) bool {
			needed, err := s.current.Load().find(dependency)
			return s.isManagedByMaster(dependency.Group) || err == nil && s.admitStart(cmd, needed) != nil
		})
	}
	watch, err := m.StartWatched(ctx, cmd, func() error { return s.admitStart(cmd, m) })
	if errors.Is(err, child.ErrUnresponsive) {
		// The error is wrapped because clients of Supervisor know no other error for a failed start.
		err = fmt.Errorf("%w: %w", ErrAbnormalTermination, err)
	}
	if err != nil {
		return nil, err
	}
	m.pendingStart.Store(nil)
	return s.startWaiter(m, watch), nil
}

// awaitStart waits until a requested start has succeeded or failed. A start that is queued behind a stop also
// ends if another stop cancels it. If the start has waited too long for a flapping dependency, the returned
// Info names that dependency as the blocker.
func (s *Supervisor) awaitStart(ctx context.Context, m *proc, watch *child.Watch) (process.Info, error) {
	begun, again := false, false
	isOver := func(i process.Info) bool {
		begun = begun || i.State == process.Starting || again && !i.Again
		again = i.Again
		return begun && (i.State != process.Starting || i.Culprit != "")
	}
	if len(m.spec.Dependencies) == 0 {
		return watch.Until(ctx, isOver)
	}
	pids := map[*proc]int{}
	for {
		period, cancel := context.WithTimeout(ctx, flappingWait)
		info, err := watch.Until(period, isOver)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return info, err
		}
		if info.WaitKind == process.WaitForDependencies {
			info.Culprit = s.findFlappingDependency(m, pids)
		}
		if info.Culprit != "" {
			return info, nil
		}
	}
}

// FindWaitingStart looks for a start that has continued after its client got a *DependencyError. It returns the name of
// the process that still blocks the start, or "", and a function that waits for the start again. That function is nil if
// the process has no dependencies, is neither starting nor running, or waits for a dependency that keeps restarting.
func (s *Supervisor) FindWaitingStart(ns process.Namespec) (blockedBy string, wait func(context.Context) error) {
	graph := s.currentGraph()
	if graph == nil {
		return "", nil
	}
	i := slices.IndexFunc(graph.procs, func(m *proc) bool { return m.namespec() == ns })
	if i < 0 {
		return "", nil
	}
	m := graph.procs[i]
	info := m.Info()
	if len(m.spec.Dependencies) == 0 || !info.State.IsRunning() || s.findFlappingDependency(m, map[*proc]int{}) != "" {
		return "", nil
	}
	return info.Culprit, func(ctx context.Context) error {
		watch := m.Watch()
		if now := watch.Info(); now.State != process.Starting {
			return startOutcome(now)
		}
		return s.startWaiter(m, watch)(ctx)
	}
}

// flappingWait is how long a client waits for a start whose dependencies keep restarting. Such dependencies may
// never all be up at the same time.
const flappingWait = time.Minute

// startWaiter returns a function that waits for the start of m and converts the outcome into the error for the
// client.
func (s *Supervisor) startWaiter(m *proc, watch *child.Watch) waitFunc {
	return func(ctx context.Context) error {
		info, err := s.awaitStart(ctx, m, watch)
		if err != nil {
			return err
		}
		return startOutcome(info)
	}
}

// startOutcome returns the error for a client whose start has led to the given state, or nil if it has succeeded.
func startOutcome(info process.Info) error {
	switch {
	case info.State == process.Running:
		return nil
	case info.Culprit != "":
		return &DependencyError{Missing: info.Waiting, Names: info.Awaited, BlockedBy: info.Culprit}
	case info.SpawnErr != "":
		return child.StartError(info)
	}
	return ErrAbnormalTermination
}

func (s *Supervisor) stop(ctx context.Context, cmd intent.Command, m *proc) (waitFunc, error) {
	watch := m.Watch()
	s.logStop(cmd, m)
	m.recordStopRequest(ctx, cmd)
	if restart := pendingRestart(cmd); restart != nil && !m.spec.IsTask { // The scheduler begins each run of a task.
		s.reserve(&restart.reserved, m)
	}
	// A restart inherits a pending start, even if the process is already stopped.
	wasDue := m.pendingStart.Swap(pendingRestart(cmd)).IsPending()
	// Stopping a child always returns a wait function, so the order of results does not depend on how fast it exits.
	hadChild := watch.Info().PID != 0 && !watch.Info().State.IsStopped()
	if err := s.stopOne(ctx, cmd, m); err != nil || !hadChild && m.Info().State.IsStopped() {
		if err != nil && m.Info().State != process.Stopping && !wasDue {
			m.pendingStart.Store(nil) // Nothing was stopped, so no start has to follow.
		}
		return nil, err
	}
	return func(ctx context.Context) error {
		begun := false
		_, err := watch.Until(ctx, func(i process.Info) bool {
			begun = begun || !i.State.IsStopped()
			return begun && i.State.IsStopped()
		})
		return err
	}, nil
}

func signalOperation(sig syscall.Signal) operation {
	return func(ctx context.Context, m *proc) (waitFunc, error) { return nil, m.Signal(ctx, sig) }
}
