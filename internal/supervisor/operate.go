package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// operation begins something on one process, which may take several steps and is not given up between them: its context has no end. The rest
// waits until it is done; nil when there is nothing to wait for.
type operation func(context.Context, *managed) (rest, error)

type rest func(context.Context) error

// begin does an operation on one process, but does not wait for one that does not answer.
func (op operation) begin(ctx context.Context, m *managed) (rest, error) {
	finish, err := op(child.WithPatience(context.WithoutCancel(ctx), visitTime), m)
	if errors.Is(err, child.ErrSilent) {
		err = &silentError{managed: m, err: err}
	}
	return finish, err
}

// StartProcess starts a process, with wait until it is RUNNING. Errors, beside ErrBadName, are those of child.Actor.Start; while waiting also a
// *child.SpawnError, or ErrAbnormalTermination when another caller stopped it.
func (s *Supervisor) StartProcess(ctx context.Context, ns process.Namespec, wait bool) error {
	return s.one(ctx, "start", ns, s.sharing(true, s.wishing(true, s.start)), wait)
}

// StartProcessArgs is StartProcess with arguments that are added to the command line (Supvisors' start_args), also of restarts. As with
// Supvisors, a command that cannot be run makes the process FATAL.
func (s *Supervisor) StartProcessArgs(ctx context.Context, ns process.Namespec, args string, wait bool) error {
	return s.one(ctx, "start", ns, s.sharing(true, s.wishing(true, func(ctx context.Context, m *managed) (rest, error) {
		if err := m.SetStartArgs(ctx, args); err != nil {
			return nil, err
		}
		rest, err := s.start(ctx, m)
		var bad *child.CommandError
		if errors.As(err, &bad) {
			_ = m.Fail(ctx, bad.Fault()) // an error means that the process is not there any more
		}
		return rest, err
	})), wait)
}

// StopProcess stops a process, with wait until it has ended.
func (s *Supervisor) StopProcess(ctx context.Context, ns process.Namespec, wait bool) error {
	return s.one(ctx, "stop", ns, s.sharing(false, s.wishing(false, s.stop)), wait)
}

// SignalProcess sends a signal to a process.
func (s *Supervisor) SignalProcess(ctx context.Context, ns process.Namespec, sig syscall.Signal) error {
	return s.one(ctx, "signal", ns, signal(sig), false)
}

// StartGroup starts the processes of a group that do not run, by priority. With wait it returns when each is RUNNING or has
// failed. Results are in the same order.
func (s *Supervisor) StartGroup(ctx context.Context, name string, wait bool) ([]Result, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return nil, err
	}
	return s.startMany(ctx, g.byPriority, wait)
}

// StopGroup stops the processes of a group that run; see StartGroup.
func (s *Supervisor) StopGroup(ctx context.Context, name string, wait bool) ([]Result, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return nil, err
	}
	return s.stopMany(ctx, g.byPriority, wait)
}

// SignalGroup sends a signal to the processes of a group that have a child.
func (s *Supervisor) SignalGroup(ctx context.Context, name string, sig syscall.Signal) ([]Result, error) {
	g, err := s.current.Load().group(name)
	if err != nil {
		return nil, err
	}
	return many(ctx, g.byPriority, isSignallable, signal(sig), false, nil)
}

// StartAll starts all processes that do not run, by the priority of their group and their own.
func (s *Supervisor) StartAll(ctx context.Context, wait bool) ([]Result, error) {
	return s.startMany(ctx, s.current.Load().all(), wait)
}

// StopAll stops all processes that run.
func (s *Supervisor) StopAll(ctx context.Context, wait bool) ([]Result, error) {
	return s.stopMany(ctx, s.current.Load().all(), wait)
}

// SignalAll sends a signal to all processes that have a child.
func (s *Supervisor) SignalAll(ctx context.Context, sig syscall.Signal) ([]Result, error) {
	return many(ctx, s.current.Load().all(), isSignallable, signal(sig), false, nil)
}

// DisableAutorestart keeps the process from being started again when it exits, until its group is added anew (Supvisors leaves
// the restart of managed applications to the cluster).
func (s *Supervisor) DisableAutorestart(ctx context.Context, ns process.Namespec) error {
	return s.one(ctx, "disable autorestart of", ns, func(ctx context.Context, m *managed) (rest, error) {
		spec := *m.running
		spec.Autorestart = process.RestartNever
		return nil, m.SetSpec(ctx, &spec)
	}, false)
}

// EnableAutorestart has the process be started again as it is configured.
func (s *Supervisor) EnableAutorestart(ctx context.Context, ns process.Namespec) error {
	return s.one(ctx, "enable autorestart of", ns, func(ctx context.Context, m *managed) (rest, error) {
		return nil, m.SetSpec(ctx, m.running)
	}, false)
}

// SetExtraArgs sets the arguments that are added to the command line of a process from its next start on.
func (s *Supervisor) SetExtraArgs(ctx context.Context, ns process.Namespec, args string) error {
	return s.one(ctx, "set arguments of", ns, func(ctx context.Context, m *managed) (rest, error) {
		return nil, m.SetExtraArgs(ctx, args)
	}, false)
}

// WriteStdin sends data to the stdin of a process.
func (s *Supervisor) WriteStdin(ctx context.Context, ns process.Namespec, data []byte) error {
	return s.one(ctx, "write to", ns, func(ctx context.Context, m *managed) (rest, error) {
		if m.Info().State == process.Stopping {
			return nil, process.ErrNotRunning
		}
		return nil, m.WriteStdin(ctx, data)
	}, false)
}

// one does an operation on one process.
func (s *Supervisor) one(ctx context.Context, verb string, ns process.Namespec, op operation, wait bool) error {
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

// many begins an operation on each process of the list that is wanted, in order, and then waits for all of them: the time it
// takes is that of the slowest. A context that ends meanwhile ends the wait only; its error is returned. Processes that the caller may not touch are left
// out. begun is told, before the wait, of the others that are on their way, or were there already; nil is told nothing.
func many(
	ctx context.Context, list []*managed, wanted func(*managed) bool, op operation, wait bool, begun func([]*managed),
) ([]Result, error) {
	results := []Result{}
	if err := ctx.Err(); err != nil {
		return results, err
	}
	var later []Result // as with Supervisor, what is known at once comes first
	var rests []rest
	var done []*managed
	for _, m := range list {
		if !caller.From(ctx).May(m.spec.Namespec().String()) {
			continue
		}
		if !wanted(m) {
			done = append(done, m)
			continue
		}
		finish, err := op.begin(ctx, m)
		if !refused(err) {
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

func isSignallable(m *managed) bool { return m.Info().State.IsSignallable() }

// canStop reports whether a stop has something to do: a process runs, or will soon or by its schedule, or may come back by itself.
func canStop(m *managed) bool {
	i := m.Info()
	return i.State != process.Stopped || !i.NextRun.IsZero() || m.due.Load() != nil
}

// startMany starts those of the list that do not run. One that was started meanwhile because another needs it is one of them.
// Of a job, it only resumes the schedule.
func (s *Supervisor) startMany(ctx context.Context, list []*managed, wait bool) ([]Result, error) {
	steps := make(map[*managed]*child.Watch, len(list))
	for _, m := range list {
		if !m.Info().State.IsRunning() {
			steps[m] = m.Watch()
		}
	}
	resumed := map[process.Namespec]*process.Info{}
	start := func(ctx context.Context, m *managed) (rest, error) {
		if m.spec.RunsOnSchedule() {
			_, err := resumeSchedule(ctx, m)
			resumed[m.namespec()] = new(m.Info())
			return nil, err
		}
		if s.leaveStart(ctx, m) {
			return s.begun(m, steps[m]), nil
		}
		rest, err := s.start(ctx, m)
		if errors.Is(err, process.ErrAlreadyStarted) {
			return s.begun(m, steps[m]), nil
		}
		return rest, err
	}
	results, err := many(ctx, list, func(m *managed) bool { return steps[m] != nil }, start, wait,
		func(begun []*managed) {
			for _, m := range begun {
				if m.spec.Schedule != "" { // a job may run for another process only
					_ = m.Schedule(ctx, time.Time{}) // one that was removed has none
				}
			}
			s.wishRun(ctx, true, begun...)
			_ = s.shareSchedules(ctx, true, begun...) // Only a stop can fail.
		})
	for i, r := range results {
		if r.Err == nil {
			results[i].Resumed = resumed[process.Namespec{Group: r.Group, Process: r.Name}]
		}
	}
	return results, err
}

// stopMany stops those of the list that run. The restart of others is called off, of which no result tells.
func (s *Supervisor) stopMany(ctx context.Context, list []*managed, wait bool) ([]Result, error) {
	var shareErr error
	results, err := many(ctx, s.usersFirst(list), canStop, s.stopUnnamed, wait, func(begun []*managed) {
		s.wishRun(ctx, false, begun...)
		shareErr = s.shareSchedules(ctx, false, begun...)
	})
	if shareErr != nil {
		s.failClusterJobs(results, list, shareErr)
	}
	return slices.DeleteFunc(results, func(r Result) bool { return errors.Is(r.Err, process.ErrNotRunning) }), err
}

func (s *Supervisor) start(ctx context.Context, m *managed) (rest, error) {
	if !m.Info().State.IsRunning() {
		s.prepare(ctx, m)
	}
	steps, err := m.StartWatched(ctx)
	if errors.Is(err, child.ErrSilent) {
		err = fmt.Errorf("%w: %w", ErrAbnormalTermination, err) // clients of Supervisor know no other failure of a start
	}
	if err != nil {
		return nil, err
	}
	m.due.Store(nil)
	return s.begun(m, steps), nil
}

// awaitStart waits until a start that follows has succeeded or failed. One that waits for the end of a stop may be called off by another stop.
// If the start has waited for a flapping dependency for too long, the result names that dependency as its Culprit.
func (s *Supervisor) awaitStart(ctx context.Context, m *managed, steps *child.Watch) (process.Info, error) {
	begun, again := false, false
	isOver := func(i process.Info) bool {
		begun = begun || i.State == process.Starting || again && !i.Again
		again = i.Again
		return begun && (i.State != process.Starting || i.Culprit != "")
	}
	if len(m.spec.Needs) == 0 {
		return steps.Until(ctx, isOver)
	}
	for {
		period, cancel := context.WithTimeout(ctx, flappingWait)
		info, err := steps.Until(period, isOver)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return info, err
		}
		if info.WaitKind == process.WaitForDependencies {
			info.Culprit = s.findFlappingDependency(m)
		}
		if info.Culprit != "" {
			return info, nil
		}
	}
}

// flappingWait is how long a client waits for a start whose dependencies flap. They may never be up at the same time.
const flappingWait = time.Minute

// begun waits for a start as its caller is told of it.
func (s *Supervisor) begun(m *managed, steps *child.Watch) rest {
	return func(ctx context.Context) error {
		info, err := s.awaitStart(ctx, m, steps)
		switch {
		case err != nil:
			return err
		case info.State == process.Running:
			return nil
		case info.Culprit != "":
			return &WaitsError{Missing: info.Waiting, Names: info.Awaited, Culprit: info.Culprit}
		case info.SpawnErr != "":
			return child.StartError(info)
		}
		return ErrAbnormalTermination
	}
}

func (s *Supervisor) stop(ctx context.Context, m *managed) (rest, error) {
	steps := m.Watch()
	m.noteStop(ctx)
	// A restart takes over a start that is still due, even if it finds the process stopped.
	wasDue := m.due.Swap(restartOf(ctx)).isPending()
	if err := s.stopOne(ctx, m); err != nil || m.Info().State.IsStopped() {
		if err != nil && m.Info().State != process.Stopping && !wasDue {
			m.due.Store(nil) // nothing was stopped
		}
		return nil, err
	}
	return func(ctx context.Context) error {
		begun := false
		_, err := steps.Until(ctx, func(i process.Info) bool {
			begun = begun || !i.State.IsStopped()
			return begun && i.State.IsStopped()
		})
		return err
	}, nil
}

func signal(sig syscall.Signal) operation {
	return func(ctx context.Context, m *managed) (rest, error) { return nil, m.Signal(ctx, sig) }
}
