package supervisor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// shutdownReport is the distance of the lines "waiting for x to die".
const shutdownReport = 3 * time.Second

// Start publishes SUPERVISOR_STATE_CHANGE_RUNNING, then starts the processes with autostart by the priority of their group and
// their own, and lets the ticks begin. It returns when each start was tried, and is called once. One that was taken up starts what the image
// before has left to it, and lets the others go on.
func (s *Supervisor) Start() {
	s.resume() // without mu, whose holder may wait for one of them
	s.mu.Lock()
	if s.ended {
		s.mu.Unlock()
		return
	}
	again := s.started.Swap(true)
	s.deps.Worker.Set(heartbeat.Started)
	if !again {
		s.publish(event.SupervisorRunning{})
	}
	s.background.Go(func() {
		clock := schedule.NewClock(time.Now())
		logs := newRotations(time.Now())
		ticks(s.work, func(ev event.Event) {
			s.publish(ev)
			s.deps.Worker.Beat()
			logs.rotate(time.Now(), s.current.Load().lexical())
			if clock.Set(time.Now()) != 0 {
				s.clockSet()
			}
		})
	})
	all := s.current.Load().all()
	for _, m := range all {
		if again && m.obsolete {
			s.background.Go(func() { s.removeStopped(m) })
		}
	}
	s.mu.Unlock()
	if again {
		s.startDue(all)
	} else {
		for _, m := range all {
			if m.files != nil && m.Info().PID == 0 { // the daemon has written its templates since the watch began
				m.files.Accept()
			}
		}
		s.restoreArgs(s.work, all)
		s.stopLeft(all)
		s.startThose(all, func(m *managed) bool { return s.wanted(m.spec) })
	}
	s.deps.Worker.Set(heartbeat.Initialized)
}

// autostart starts those of the processes that want it. Trouble is the actor's to tell.
func (s *Supervisor) autostart(list []*managed) {
	s.startThose(list, func(m *managed) bool { return m.spec.Autostart })
}

func (s *Supervisor) startThose(list []*managed, wanted func(*managed) bool) {
	ctx := caller.Because(s.work, caller.ReasonOther, process.Autostarted)
	d := dueFor(ctx)
	for _, m := range list { // each start may take its time: a stop before that calls it off, and an upgrade leaves it to the next image
		if wanted(m) {
			m.due.Store(d)
		}
	}
	var starts sync.WaitGroup
	defer starts.Wait()
	free, equals := make(chan struct{}, lanes), 0
	for i, m := range list {
		equals++
		if i > 0 && !s.sameTurn(list[i-1], m) {
			starts.Wait()
			equals = 1
		}
		if free <- struct{}{}; s.State() != Running || s.yields.Load() {
			return
		}
		start := func() {
			defer func() { <-free }()
			s.startOne(ctx, m, d)
		}
		if equals <= strictOrder {
			start()
		} else {
			starts.Go(start)
		}
	}
}

// Of processes with the same priority, the first strictOrder start one after the other, as in Supervisor. The rest start in so many lanes, and one may
// overtake another: in a single lane, the daemon would wait for each exec.
const strictOrder, lanes = 100, 4

// sameTurn reports whether the configuration asks for no order between two processes.
func (s *Supervisor) sameTurn(a, b *managed) bool {
	return !s.ordered() && a.groupPriority == b.groupPriority && a.spec.Priority == b.spec.Priority
}

// startOne carries out the start d, unless a stop has called it off or a restart has taken it over.
func (s *Supervisor) startOne(ctx context.Context, m *managed, d *due) {
	s.schedule(m)
	if m.due.Load() == d {
		s.prepare(ctx, m)
	}
	if m.due.Load() == d {
		_ = m.AutoStart(s.work)
		m.due.CompareAndSwap(d, nil)
	}
}

// End makes the daemon leave the state RUNNING, for Shutdown or Restarting. A shutdown overrides a restart and is never taken back; End reports whether the
// wish counts. The goroutine that waits for Ending then calls Shutdown, which stops the processes on behalf of the first caller.
func (s *Supervisor) End(ctx context.Context, to State) bool {
	for {
		now := s.State()
		if to >= now || to != Shutdown && to != Restarting {
			return false
		}
		if s.state.CompareAndSwap(int32(now), int32(to)) {
			if now == Running {
				by := caller.From(ctx)
				s.endedBy = caller.Caller{User: by.User, Address: by.Address, Door: by.Door}
				s.deps.Worker.Set(heartbeat.Terminating)
				close(s.ending)
			}
			return true
		}
	}
}

// Ending returns a channel that is closed when the daemon leaves the state RUNNING.
func (s *Supervisor) Ending() <-chan struct{} { return s.ending }

// EndedBy returns the caller that made it leave that state. It is called when Ending is closed.
func (s *Supervisor) EndedBy() caller.Caller { return s.endedBy }

// Shutdown stops all processes in the reverse order of their start: the groups with the highest priority number first, those of one priority together, and
// the next ones when they have stopped. Event listeners come last, once they have heard of that. Nothing is started meanwhile. It ends the state RUNNING if
// that was not done. If ctx ends first, it returns the error of ctx, and Shutdown may be called again; otherwise the Supervisor has ended.
func (s *Supervisor) Shutdown(ctx context.Context) error {
	if s.State() == Running {
		s.End(ctx, Shutdown)
	}
	<-s.ending // a moment behind the state
	ctx = caller.With(ctx, s.endedBy)
	s.mu.Lock()
	if s.ended {
		s.mu.Unlock()
		return nil
	}
	if !s.started.Load() && len(s.deps.Left) > 0 { // nothing runs but what was left: that is for the next daemon
		defer s.mu.Unlock()
		s.closeAll()
		return nil
	}
	if s.work.Err() == nil { // not called before
		s.stopWork()
		s.publish(event.SupervisorStopping{})
	}
	set := s.current.Load() // changes are refused from now on
	s.mu.Unlock()

	for _, m := range set.all() {
		if info := m.Info(); info.Restarts > 0 || !info.NextRun.IsZero() { // else they begin again and again while others are waited for
			m.HoldSoon(true)
		}
	}
	hold := func(m *managed, ctx context.Context) error { return m.Hold(ctx, true) }
	failed := each(ctx, set.all(), hold)
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, err := range failed {
		if silent, ok := errors.AsType[*silentError](err); ok {
			s.stopAside(ctx, silent.managed)
		} else {
			s.deps.Log.Warn(err.Error())
		}
	}
	s.reportUnstopped(set) // before the first can be gone
	reported := make(chan struct{})
	reports, stopReports := context.WithCancel(ctx)
	go func() {
		defer close(reported)
		ticker := time.NewTicker(shutdownReport)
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
		err = s.waitStrays(ctx, "")
	}
	stopReports()
	<-reported
	if err != nil {
		return err
	}
	s.aside.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	s.addresses.RemoveAll()
	s.background.Wait() // before the lock, which a part of it may want
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeAll()
	return nil
}

// KillAll sends SIGKILL to all that Shutdown waits for, and to what it would stop next.
func (s *Supervisor) KillAll() {
	s.mu.Lock()
	strays := slices.Clone(s.strays)
	s.mu.Unlock()
	for _, m := range s.current.Load().all() {
		m.KillSoon()
	}
	for _, a := range strays {
		a.KillSoon()
	}
}

// stopInOrder stops all groups, the event listeners last: they are to hear of the end of the others.
func (s *Supervisor) stopInOrder(ctx context.Context, set *groups) error {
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

// stopByPriority stops one level of priority after the other, each with those who need it.
func (s *Supervisor) stopByPriority(ctx context.Context, list []*group) error {
	return byLevel(list, func(groups []*group) error {
		finishPools(ctx, groups)
		level := inOrder(groups)
		slices.Reverse(level)
		return s.stopTogether(ctx, s.withUsers(level))
	})
}

// byLevel does something with the groups of one priority after the other, the last to start first.
func byLevel(list []*group, do func([]*group) error) error {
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

// finishPools waits until the listeners of the groups have heard of what has happened so far.
func finishPools(ctx context.Context, list []*group) {
	var all sync.WaitGroup
	for _, g := range list {
		if g.pool != nil {
			all.Go(func() { g.pool.finish(ctx) })
		}
	}
	all.Wait()
}

// stopTogether stops the processes of the list, in order but without waiting in between, and waits for all of them.
func (s *Supervisor) stopTogether(ctx context.Context, list []*managed) error {
	patient := child.WithPatience(ctx, visitTime)
	for _, m := range s.usersFirst(list) {
		if m.aside.Load() {
			continue
		}
		var refusal error // any but ErrSilent means that it has stopped by itself
		switch m.Info().State {
		case process.Running, process.Starting:
			refusal = s.stopOne(patient, m)
		case process.Backoff:
			refusal = m.GiveUp(patient)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if errors.Is(refusal, child.ErrSilent) {
			s.stopAside(ctx, m)
		}
	}
	for _, m := range list {
		if err := s.awaitStop(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// awaitStop waits until it is over with a process, or until its actor does not answer any more.
func (s *Supervisor) awaitStop(ctx context.Context, m *managed) error {
	for !m.aside.Load() && !over(m.Info()) {
		patience, cancel := context.WithTimeout(ctx, visitTime)
		_, err := m.Wait(patience, over)
		cancel()
		if err == nil || patience.Err() == nil || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), err)
		}
		if len(each(ctx, []*managed{m}, (*managed).Answers)) > 0 && ctx.Err() == nil { // else it only takes its time
			s.stopAside(ctx, m)
		}
	}
	return ctx.Err()
}

// stopAside stops a process whose actor does not answer. Shutdown waits for its child, but not for its actor.
func (s *Supervisor) stopAside(ctx context.Context, m *managed) {
	if !m.aside.Swap(true) {
		s.deps.Log.Warn((&silentError{managed: m, err: nil}).Error() + "; it is stopped all the same")
		s.aside.Go(func() { _ = m.StopAside(ctx) }) // the error is that of ctx
	}
}

// over reports whether a process has stopped, and its post_stop with it.
func over(i process.Info) bool { return i.State.IsStopped() && !i.PostStop }

// reportUnstopped logs which processes are waited for.
func (s *Supervisor) reportUnstopped(set *groups) {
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
