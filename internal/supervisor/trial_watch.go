package supervisor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

const (
	// startLimit is how long a Trial waits for a process beyond its own time limits. It matters for a process that
	// waits for others. It also bounds the wait for a health check.
	startLimit = 10 * time.Minute
	// restartGrace is how long a process or its dependency may be STOPPED before a Trial concludes that no start
	// follows. Clients restart a process with two requests.
	restartGrace = 3 * time.Second
	// unknownGrace is how long a replica may wait for a program that no node has. In a first deploy, all nodes load the
	// version at once, and the only node with that program may be the slowest.
	unknownGrace = time.Minute
)

// criteria defines which outcomes a Trial counts as a failure of one process.
type criteria struct {
	tolerated bool // tolerated means that a failure is listed, but does not fail the trial.
	mayExit   bool // mayExit means that an expected exit is not a failure.
	wasDown   bool // wasDown means that the replica did not run before the trial either.
}

// phase is the progress of a monitored process within its current run.
type phase int

const (
	phaseStarting   phase = iota // The process is not RUNNING yet, or is being restarted.
	phaseChecking                // The process is RUNNING, but has not passed its health check yet.
	phaseHealthy                 // The process is RUNNING and has passed its health check.
	phaseRecycling               // The process has exited as its predecessor did, and waits for its restart.
	phaseStopped                 // The process was stopped on request. Monitoring resumes if it starts.
	phaseRemoved                 // The Master has removed the replica. Monitoring resumes if it returns.
	phaseNoMajority              // The replica cannot start without a majority. Monitoring resumes if it starts.
	phaseFinal                   // The process has failed or exited as expected. Monitoring has ended.
)

// watcher monitors the health of one process until the trial ends.
type watcher struct {
	criteria
	predecessor process.Predecessor
	trial       *Trial
	name        process.Namespec
	hasBudget   bool
	recheck     chan struct{} // A send on recheck requests another health check.

	// Trial.mu guards these fields.
	phase        phase
	runningSince time.Time
	failure      *UnhealthyError

	// Only the goroutine that executes run uses these fields.
	last        observation
	timeout     <-chan time.Time // timeout limits the time in phaseStarting.
	checked     <-chan error     // checked receives the result of the health check.
	cancelCheck context.CancelFunc
	// wasHealthy is true once a child has passed its health check, and hasRecycled once an exit has been excused.
	wasHealthy, hasRecycled bool
}

// observation is a snapshot of a monitored process after one of its changes.
type observation struct {
	process        *proc
	info           process.Info
	memoryRestarts uint64 // memoryRestarts counts the restarts caused by memory_restart.
}

// isPending reports whether the process is still starting or being checked. The caller must hold Trial.mu.
func (w *watcher) isPending() bool { return w.phase == phaseStarting || w.phase == phaseChecking }

// watch starts the goroutines that monitor m, beginning with the current state of the given child.Watch.
func (t *Trial) watch(m *proc, watch *child.Watch, c criteria) *watcher {
	w := &watcher{criteria: c, trial: t, name: m.namespec(), recheck: make(chan struct{}, 1), cancelCheck: func() {}}
	w.hasBudget = m.hasBudget()
	w.predecessor = t.predecessorOf(m)
	t.mu.Lock()
	t.watchers = append(t.watchers, w)
	t.mu.Unlock()
	t.needsSoak = true
	m.isService.Store(!c.mayExit)

	ctx, cancel := context.WithCancel(t.ctx)
	observations := make(chan observation)
	t.goroutines.Go(func() { t.s.observe(ctx, m, watch, observations) })
	t.goroutines.Go(func() {
		defer cancel()
		w.run(ctx, observations)
	})
	return w
}

// observe sends each change of a process to out until ctx ends. If an update replaces the process, it follows
// the successor.
func (s *Supervisor) observe(ctx context.Context, m *proc, watch *child.Watch, out chan<- observation) {
	for {
		select {
		case out <- observation{process: m, info: watch.Info(), memoryRestarts: m.memoryRestarts.Load()}:
		case <-ctx.Done():
			return
		}
		_, err := watch.Next(ctx)
		if errors.Is(err, child.ErrClosed) {
			m, err = s.awaitSuccessor(ctx, m)
			if err == nil {
				watch = m.Watch()
			}
		}
		if err != nil {
			return
		}
	}
}

// awaitSuccessor waits until a new process with the name of the removed process is active.
func (s *Supervisor) awaitSuccessor(ctx context.Context, removed *proc) (*proc, error) {
	for {
		set := s.current.Load()
		if m, err := set.find(removed.namespec()); err == nil && m != removed {
			return m, nil
		}
		select {
		case <-set.outdated:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// run evaluates observations, timeouts and check results until the outcome is final or ctx ends.
func (w *watcher) run(ctx context.Context, observations <-chan observation) {
	for over := false; !over; {
		select {
		case o := <-observations:
			over = w.handleStep(ctx, o)
		case <-w.timeout:
			over = w.handleTimeout()
		case err := <-w.checked:
			over = w.handleCheck(err)
		case <-w.recheck:
			if w.last.info.State == process.Running {
				w.startCheck(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}

// handleStep evaluates one change of the process. Like the other handlers, it reports whether the outcome is
// final.
func (w *watcher) handleStep(ctx context.Context, now observation) (over bool) {
	before := w.last
	info := now.info
	spec := now.process.spec
	if info.State == process.Running && !info.Gate.IsWithheld {
		w.trial.hasServed.Store(true)
	}
	same := before.process == now.process
	changed := !same || before.info.State != info.State || isIdle(before.info) != isIdle(info) || info.IsExiting
	// A process that failed its ready_check before the watch began still gets time to pass the check, because the
	// change may fix the failure.
	wasUnready := info.IsUnready && (!same || before.info.IsUnready)
	isUnhealthy := info.Unhealthy.Reason != "" && !wasUnready && !info.Gate.IsWithheld // The gate fails a start itself.
	if !changed && !isUnhealthy {
		w.last.info = info
		return false
	}
	w.last = now
	w.cancelCheck()
	w.timeout = nil
	w.checked = nil

	leftRunning := same && before.info.State == process.Running
	switch {
	case info.State == process.Exited && info.Expected && w.mayExit:
		w.enter(phaseFinal)
		return true
	case info.State == process.Exited && w.isRecycling():
		w.hasRecycled = true
		w.predecessor.Lifetime = 0 // The first run has passed, and later ones may be shorter.
		w.enter(phaseRecycling)
	case info.State == process.Exited, info.State == process.Unknown, hasFailed(&info), isUnhealthy,
		info.Cause.Kind == caller.ReasonDaemonEnds:
		return w.fail(info, "")
	case leftRunning && info.Cause.Kind == caller.ReasonNotAlive:
		return w.fail(before.info, info.Cause.Why)
	case leftRunning && now.memoryRestarts > before.memoryRestarts:
		return w.fail(before.info, "it has exceeded memory_restart")
	case info.State == process.Running && !info.IsExiting:
		w.enter(phaseChecking)
		w.startCheck(ctx)
	case info.State == process.Stopped && now.process.isLeaving.Load():
		w.enter(phaseRemoved)
	case w.awaitsUnknownProgram():
		w.enter(phaseStarting)
		w.timeout = time.After(unknownGrace)
	case isIdle(info):
		w.enter(phaseStarting)
		w.timeout = time.After(restartGrace)
	default:
		w.enter(phaseStarting)
		w.timeout = time.After(max(spec.StartTimeout(), spec.StopTimeout()) + startLimit)
	}
	return false
}

// isRecycling reports whether the last exit is by design, like the predecessor's. If the process has a health check, it
// must have passed that check first.
func (w *watcher) isRecycling() bool {
	info, spec := &w.last.info, w.last.process.spec
	isChecked := w.wasHealthy || spec.HealthCheck().Kind == process.NoCheck
	return isChecked && w.predecessor.Excuses(process.Exit{
		IsExpected:  info.Expected,
		WillRestart: info.WillRestart(spec),
		HasDomain:   spec.HasDomain(),
		Lifetime:    info.Stop.Sub(info.Start),
	})
}

// isIdle reports whether a process stays as it is until a request starts it or its dependency.
func isIdle(info process.Info) bool {
	return info.State == process.Stopped && !info.Again || info.Culprit != ""
}

// awaitsUnknownProgram reports whether the process is a replica whose start is blocked by an unknown dependency.
func (w *watcher) awaitsUnknownProgram() bool {
	m, isBlocked := w.last.process, w.last.info.Culprit != ""
	return m.isReplica() && isBlocked && w.trial.s.missingDependencies(m, false).HasUnknown
}

func (w *watcher) handleTimeout() (over bool) {
	info := w.last.info
	if w.last.process.isLeaving.Load() {
		w.enter(phaseRemoved)
		return false
	}
	if w.lacksOnlyMajority() {
		w.enter(phaseNoMajority)
		return false
	}
	// A user who stops a dependency also stops the processes that have restart_with.
	stoppedAlong := info.Culprit != "" && w.hasSeenRunning() && w.trial.stoppedDependency(w.last.process) != nil
	if info.State == process.Stopped || stoppedAlong {
		w.enter(phaseStopped)
		return false
	}
	return w.fail(info, "")
}

// lacksOnlyMajority reports whether an app's replica is down only because the voters have no majority, so that it would
// be down with any version. It returns false for a replica that ran before the trial, and that now cannot restart
// because it needs an exclusive dependency.
func (w *watcher) lacksOnlyMajority() bool {
	m, info := w.last.process, w.last.info
	return m.isReplica() && m.spec.App.Name != "" && info.Culprit == process.Majority &&
		(info.WaitKind == process.WaitForLease || w.wasDown)
}

func (w *watcher) hasSeenRunning() bool {
	w.trial.mu.Lock()
	defer w.trial.mu.Unlock()
	return !w.runningSince.IsZero()
}

// checkLimit returns how long a process has to pass its health check. It is the time after which the regular checks
// would find the process dead.
func checkLimit(spec *process.Spec) time.Duration {
	health := spec.HealthCheck()
	tries := time.Duration(max(health.Failures, 1))
	return min(health.Period, startLimit/tries)*tries + spec.AliveTimeout
}

func (w *watcher) startCheck(ctx context.Context) {
	w.cancelCheck()
	m := w.last.process
	if m.spec.HealthCheck().Kind == process.NoCheck {
		w.enter(phaseHealthy)
		return
	}
	checked := make(chan error, 1)
	w.checked = checked
	ctx, w.cancelCheck = context.WithTimeout(ctx, checkLimit(m.spec))
	w.trial.goroutines.Go(func() { checked <- m.AwaitAlive(ctx) })
}

func (w *watcher) handleCheck(err error) (over bool) {
	switch {
	case err == nil:
		w.wasHealthy = true
		w.enter(phaseHealthy)
	// The process has gone down. The next observation carries the reason.
	case errors.Is(err, process.ErrNotRunning), errors.Is(err, child.ErrClosed):
	default:
		spec := w.last.process.spec
		reason := fmt.Sprintf("its %s has not passed within %v: %v", spec.HealthCheck().Option, checkLimit(spec), err)
		return w.fail(w.last.info, reason)
	}
	return false
}

func (w *watcher) enter(next phase) {
	t := w.trial
	t.mu.Lock()
	defer t.mu.Unlock()
	if next == phaseChecking && !w.hasRecycled { // Recycling does not extend the soak.
		w.runningSince = time.Now()
	}
	w.phase = next
	close(t.progress)
	t.progress = make(chan struct{})
}

// fail ends the watch with a failure, and returns true.
func (w *watcher) fail(info process.Info, reason string) (over bool) {
	t := w.trial
	failure := &UnhealthyError{Info: info, Reason: reason}
	if info.WaitKind == process.WaitForDependencies {
		failure.HasUnknownDependency = t.s.missingDependencies(w.last.process, false).HasUnknown
	}
	if info.SpawnErrKind == process.SpawnErrBadPage {
		failure.Reason, failure.IsBadPage = info.SpawnErr, true
	}
	if t.ctx.Err() != nil {
		return true
	}
	if !w.tolerated {
		t.fail(failure)
	}
	t.mu.Lock()
	w.failure = failure
	t.mu.Unlock()
	w.enter(phaseFinal)
	return true
}
