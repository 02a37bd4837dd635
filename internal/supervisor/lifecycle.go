package supervisor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// shutdownLogInterval is the interval between the "waiting for x to die" log lines during shutdown.
const shutdownLogInterval = 3 * time.Second

// Start publishes SUPERVISOR_STATE_CHANGE_RUNNING, begins the TICK events, and starts the processes that have
// autostart, ordered by group priority and then by process priority. It returns when each start has been
// attempted, and must be called only once.
//
// After an in-place upgrade, Start instead resumes the restored processes and carries out the starts that were
// pending.
func (s *Supervisor) Start() {
	// The actors are resumed before mu is locked, because the holder of mu may be waiting for one of them.
	s.beginActors()
	s.mu.Lock()
	if s.ended {
		s.mu.Unlock()
		return
	}
	isRestored := s.started.Swap(true)
	s.deps.Worker.Set(heartbeat.Started)
	if !isRestored {
		s.publish(event.SupervisorRunning{})
	}
	s.background.Go(func() {
		clock := schedule.NewClock(time.Now())
		logs := newRotations(time.Now())
		publishTicks(s.work, func(ev event.Event) {
			s.publish(ev)
			s.deps.Worker.Beat()
			logs.rotate(time.Now(), s.current.Load().lexical())
			if clock.DetectJump(time.Now()) != 0 {
				s.handleClockChange()
			}
		})
	})
	all := s.current.Load().all()
	for _, m := range all {
		if isRestored && m.obsolete {
			s.background.Go(func() { s.removeStopped(m) })
		}
	}
	s.mu.Unlock()
	if isRestored {
		s.startPending(all)
	} else {
		for _, m := range all {
			// The daemon has written its templates since the file watch began. Those writes must not restart
			// the process.
			if m.files != nil && m.Info().PID == 0 {
				m.files.Accept()
			}
		}
		s.restoreArgs(s.work, all)
		s.stopLeftovers(all)
		s.startMatching(all, func(m *proc) bool {
			isWanted := s.startsWithDaemon(m.spec) && !s.wasStoppedBeforeCrash(m.spec) || m.isReplica()
			return isWanted && !m.stopRequested.Load()
		})
	}
	s.hasAutostarted.Store(true)
	s.deps.Worker.Set(heartbeat.Initialized)
}

// autostart starts the processes in list that have the autostart option. The actors report any failures.
func (s *Supervisor) autostart(list []*proc) {
	s.startMatching(list, func(m *proc) bool { return s.Autostarts(m.spec) })
}

func (s *Supervisor) startMatching(list []*proc, wanted func(*proc) bool) {
	ctx := caller.WithReason(s.work, caller.ReasonOther, process.Autostarted)
	d := newPendingStart(ctx)
	// All starts are marked as pending first, because the loop below can take long. A stop request then cancels
	// a pending start, and an in-place upgrade passes it to the new binary.
	for _, m := range list {
		if wanted(m) {
			m.pendingStart.Store(d)
		}
	}
	var starts sync.WaitGroup
	defer starts.Wait()
	slots := make(chan struct{}, maxParallelStarts)
	samePriority := 0
	for i, m := range list {
		samePriority++
		if i > 0 && !s.mayStartTogether(list[i-1], m) {
			starts.Wait()
			samePriority = 1
		}
		slots <- struct{}{}
		if s.State() != Running || s.isHandingOver.Load() {
			return
		}
		start := func() {
			defer func() { <-slots }()
			s.startOne(ctx, m, d)
		}
		if samePriority <= maxSequentialStarts {
			start()
		} else {
			starts.Go(start)
		}
	}
}

// Among processes of equal priority, the first maxSequentialStarts start one after another, as in Supervisor.
// The rest start up to maxParallelStarts at a time and in no guaranteed order, because waiting for each exec
// would be slow.
const maxSequentialStarts, maxParallelStarts = 100, 4

// mayStartTogether reports whether the configuration imposes no start order on two processes.
func (s *Supervisor) mayStartTogether(a, b *proc) bool {
	return !s.hasDependencies() && a.groupPriority == b.groupPriority && a.spec.Priority == b.spec.Priority
}

// startOne carries out the pending start d, unless a stop has canceled it or a restart has replaced it.
func (s *Supervisor) startOne(ctx context.Context, m *proc, d *pendingStart) {
	if m.isReplica() {
		if m.pendingStart.Load() == d {
			_ = s.startHeld(ctx, m.namespec(), isLeftStopped) // A failure shows in the process state.
		}
		return
	}
	s.startSchedule(m)
	if m.pendingStart.Load() == d {
		s.startDependenciesExcept(ctx, m, s.isSparedByAutostart)
	}
	if m.pendingStart.Load() == d {
		_ = m.AutoStart(s.work)
		m.pendingStart.CompareAndSwap(d, nil)
	}
}

// End moves the daemon from RUNNING to the state Shutdown or Restarting, and reports whether the state changed.
// A shutdown overrides a restart and cannot be undone. End does not stop any process: the goroutine that waits
// on Ending calls Shutdown, which does so on behalf of the first caller of End.
func (s *Supervisor) End(ctx context.Context, to State) bool {
	for {
		now := s.State()
		if to >= now || to != Shutdown && to != Restarting {
			return false
		}
		if s.state.CompareAndSwap(int32(now), int32(to)) {
			if now == Running {
				by := caller.From(ctx)
				s.endedBy = caller.Caller{User: by.User, Address: by.Address, API: by.API}
				s.deps.Worker.Set(heartbeat.Terminating)
				close(s.ending)
			}
			return true
		}
	}
}

// Ending returns a channel that is closed when the daemon leaves the state RUNNING.
func (s *Supervisor) Ending() <-chan struct{} { return s.ending }

// EndedBy returns the caller that requested the shutdown or restart. It may be called only after Ending is
// closed.
func (s *Supervisor) EndedBy() caller.Caller { return s.endedBy }

// Shutdown stops all processes in reverse start order. Groups with the highest priority number stop first,
// groups of equal priority stop together, and each level waits for the previous one. Event listeners stop last,
// after they have received the events of the other stops. No process starts during a shutdown.
//
// Shutdown calls End if the state is still RUNNING. If ctx ends first, Shutdown returns the error of ctx and
// may be called again. Otherwise the Supervisor is closed when Shutdown returns.
func (s *Supervisor) Shutdown(ctx context.Context) error {
	if s.State() == Running {
		s.End(ctx, Shutdown)
	}
	<-s.ending // End closes the channel shortly after it changes the state.
	ctx = caller.With(ctx, s.endedBy)
	// A daemon that fails to start leaves the stops of a killed one to the next.
	if s.started.Load() || !s.deps.Records.FollowsKill() {
		s.deps.Records.EndStops()
	}
	s.mu.Lock()
	if s.ended {
		s.mu.Unlock()
		return nil
	}
	// Before Start, only the children of a killed daemon can be running. They are left for the next daemon.
	if !s.started.Load() && len(s.deps.Leftovers) > 0 {
		defer s.mu.Unlock()
		s.closeAll()
		return nil
	}
	if s.work.Err() == nil { // This is the first call of Shutdown.
		s.stopWork()
		s.publish(event.SupervisorStopping{})
	}
	// The set of groups is final, because changes are rejected once the state is not RUNNING.
	set := s.current.Load()
	s.mu.Unlock()

	for _, m := range set.all() {
		// Restarting and scheduled processes are put on hold first. Otherwise they would keep starting while
		// Shutdown waits for slow actors.
		if info := m.Info(); info.Restarts > 0 || !info.NextRun.IsZero() {
			m.HoldSoon(true)
		}
	}
	hold := func(m *proc, ctx context.Context) error { return m.Hold(ctx, true) }
	failed := callAll(ctx, set.all(), hold)
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, err := range failed {
		if silent, ok := errors.AsType[*unresponsiveError](err); ok {
			s.stopBypassingActor(ctx, silent.proc)
		} else {
			s.deps.Log.Warn(err.Error())
		}
	}
	// The first report is logged before any stop begins, so that it lists every running process.
	s.reportUnstopped(set)
	reported := make(chan struct{})
	reports, stopReports := context.WithCancel(ctx)
	go func() {
		defer close(reported)
		ticker := time.NewTicker(shutdownLogInterval)
		defer ticker.Stop()
		for {
			select {
			case <-reports.Done():
				return
			case <-ticker.C:
				s.reportUnstopped(set)
			}
		}
	}()
	err := s.stopInOrder(ctx, set)
	if err == nil {
		err = s.waitOrphans(ctx, "")
	}
	stopReports()
	<-reported
	if err != nil {
		return err
	}
	s.bypassStops.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	s.addresses.RemoveAll()
	// This wait must precede the lock, because background goroutines may need mu.
	s.background.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeAll()
	return nil
}

// KillAll sends SIGKILL to all children, including those that Shutdown has not begun to stop yet.
func (s *Supervisor) KillAll() {
	s.mu.Lock()
	strays := slices.Clone(s.orphans)
	s.mu.Unlock()
	for _, m := range s.current.Load().all() {
		m.KillSoon()
	}
	for _, a := range strays {
		a.KillSoon()
	}
}

// stopInOrder stops all groups. Event listeners stop last, so that they receive the stop events of the other
// processes.
func (s *Supervisor) stopInOrder(ctx context.Context, set *groupSet) error {
	var programs, listeners []*group
	for _, g := range set.byPriority() {
		if g.pool != nil {
			listeners = append(listeners, g)
		} else {
			programs = append(programs, g)
		}
	}
	if err := s.stopByPriority(ctx, programs); err != nil {
		return err
	}
	return s.stopByPriority(ctx, listeners)
}

// stopByPriority stops the groups one priority level at a time. Each level is stopped together with the
// processes that depend on it.
func (s *Supervisor) stopByPriority(ctx context.Context, list []*group) error {
	return forEachPriority(list, func(groups []*group) error {
		drainPools(ctx, groups)
		level := procsByPriority(groups)
		slices.Reverse(level)
		return s.stopTogether(ctx, s.withDependents(level))
	})
}

// forEachPriority calls do for each run of groups with equal priority, in reverse start order. list must be
// sorted by priority.
func forEachPriority(list []*group, do func([]*group) error) error {
	for end := len(list); end > 0; {
		begin := end - 1
		for begin > 0 && list[begin-1].config.Priority == list[begin].config.Priority {
			begin--
		}
		if err := do(list[begin:end]); err != nil {
			return err
		}
		end = begin
	}
	return nil
}

// drainPools waits until the event listeners of the groups have processed the events published so far.
func drainPools(ctx context.Context, list []*group) {
	var all sync.WaitGroup
	for _, g := range list {
		if g.pool != nil {
			all.Go(func() { g.pool.Drain(ctx) })
		}
	}
	all.Wait()
}

// stopTogether sends a stop to each process in list, dependents first, and then waits for all of them.
func (s *Supervisor) stopTogether(ctx context.Context, list []*proc) error {
	stopCtx := child.WithBusyTimeout(ctx, actorTimeout)
	for _, m := range s.dependentsFirst(list) {
		if m.bypassed.Load() {
			continue
		}
		// Any error other than ErrSilent means that the process has already stopped.
		var stopErr error
		switch m.Info().State {
		case process.Running, process.Starting:
			stopErr = s.stopOne(stopCtx, intent.Command{}, m)
		case process.Backoff:
			stopErr = m.GiveUp(stopCtx)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if errors.Is(stopErr, child.ErrUnresponsive) {
			s.stopBypassingActor(ctx, m)
		}
	}
	for _, m := range list {
		if err := s.awaitStop(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// awaitStop waits until a process has fully stopped, or until its actor becomes unresponsive.
func (s *Supervisor) awaitStop(ctx context.Context, m *proc) error {
	for !m.bypassed.Load() && !isFullyStopped(m.Info()) {
		waitCtx, cancel := context.WithTimeout(ctx, actorTimeout)
		_, err := m.Wait(waitCtx, isFullyStopped)
		cancel()
		if err == nil || waitCtx.Err() == nil || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), err)
		}
		// If the actor still responds, the process is merely slow to stop, and the wait continues.
		if len(callAll(ctx, []*proc{m}, (*proc).Ping)) > 0 && ctx.Err() == nil {
			s.stopBypassingActor(ctx, m)
		}
	}
	return ctx.Err()
}

// stopBypassingActor stops the child of an unresponsive actor directly. Shutdown then waits for the child, but
// not for the actor.
func (s *Supervisor) stopBypassingActor(ctx context.Context, m *proc) {
	if !m.bypassed.Swap(true) {
		s.deps.Log.Warn((&unresponsiveError{proc: m, err: nil}).Error() + "; stopping it anyway")
		s.bypassStops.Go(func() { _ = m.StopDirectly(ctx) }) // The call fails only if ctx ends.
	}
}

// isFullyStopped reports whether a process has stopped and its post_stop hook has finished.
func isFullyStopped(i process.Info) bool { return i.State.IsStopped() && !i.PostStop }

// reportUnstopped logs the names of the processes that the shutdown is still waiting for.
func (s *Supervisor) reportUnstopped(set *groupSet) {
	var names []string
	for _, m := range set.all() {
		if info := m.Info(); info.PID != 0 || info.PostStop {
			names = append(names, m.spec.Name)
		}
	}
	if len(names) > 0 {
		s.deps.Log.Info("waiting for " + strings.Join(names, ", ") + " to die")
	}
}
