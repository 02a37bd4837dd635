package supervisor

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// TrialConfig says how a Trial treats processes. A nil function counts as one that returns false, or does nothing.
type TrialConfig struct {
	// Lenient makes the trial change all processes, even after a failure. Only the processes of Ran are judged.
	Lenient bool
	// Ran lists the processes that were RUNNING before an earlier trial: the one that a lenient trial rolls back, or
	// the attempt of a strict trial that an upgrade in place has interrupted. They count as RUNNING before this trial.
	Ran map[process.Namespec]bool
	// Managed reports whether the cluster's Master decides where a process runs. The trial replaces such a process in
	// place if it is up on this node, and never starts one that is down here.
	Managed func(process.Namespec) bool
	// Sequenced reports whether the rules give a managed process a start_sequence. Such a process is no manual task.
	Sequenced func(process.Namespec) bool
	// OneShot reports whether a process is meant to exit (the rule wait_exit).
	OneShot func(process.Namespec) bool
	// Drained keeps the trial from starting a process that is down, unless the process is in Ran.
	Drained bool
	// Unlocked waits until the processes of a group may be stopped.
	Unlocked func(ctx context.Context, group string)
	// Whole ends with the daemon, and carries the caller that the history names. Only its end interrupts a process
	// between its stop and its start.
	Whole context.Context
}

// A Trial changes processes one after the other, and then watches them until Close. A process is good if it is
// RUNNING, its alive_check has passed, and it does not exit. Jobs and one-shot programs may exit as expected.
//
// Failed, Err and Result may be called from any goroutine. The other methods must not be called concurrently.
type Trial struct {
	cfg        TrialConfig
	s          *Supervisor
	ctx        context.Context // ends with Close, and in a strict trial with the first failure
	cancel     context.CancelFunc
	failed     chan struct{}
	goroutines sync.WaitGroup
	needsSoak  bool // a process has been added since the last complete Soak

	mu       sync.Mutex
	err      error // the first failure
	watchers []*watcher
	progress chan struct{} // closed and replaced when the phase of a watcher changes
	result   TrialResult   // without what Result reads from the watchers
}

// NewTrial returns a Trial, which the caller must close. The end of ctx ends the trial early.
func (s *Supervisor) NewTrial(ctx context.Context, cfg TrialConfig) *Trial {
	never := func(process.Namespec) bool { return false }
	if cfg.Managed == nil {
		cfg.Managed = never
	}
	if cfg.Sequenced == nil {
		cfg.Sequenced = never
	}
	if cfg.OneShot == nil {
		cfg.OneShot = never
	}
	if cfg.Unlocked == nil {
		cfg.Unlocked = func(context.Context, string) {}
	}
	if cfg.Whole == nil {
		cfg.Whole = context.WithoutCancel(ctx)
	}
	t := &Trial{cfg: cfg, s: s, failed: make(chan struct{}), progress: make(chan struct{})}
	t.ctx, t.cancel = context.WithCancel(ctx)
	return t
}

// Include adds the wanted processes that are up on this node and not watched yet, because the Master has started them.
// The failure of a tolerated process does not fail the trial, but is listed in the result. tolerated may be nil.
func (t *Trial) Include(wanted func(*process.Spec) bool, tolerated func(process.Namespec) bool) {
	for _, m := range t.s.current.Load().all() {
		if !wanted(m.spec) || isJob(m.spec) || t.hasHandled(m.namespec()) {
			continue
		}
		steps := m.Watch()
		if info := steps.Info(); !info.State.IsRunning() && !info.Again {
			continue
		}
		t.recordStart(m.namespec(), false)
		t.watch(m, steps, criteria{
			tolerated: tolerated != nil && tolerated(m.namespec()),
			mayExit:   t.mayExit(m, t.cfg.Ran[m.namespec()]),
		})
	}
}

// Soak waits until the watched processes are RUNNING and their checks have passed. If processes have been added since
// the last Soak, it then waits for d and runs the checks once more. It returns the first failure of the trial, or the
// error of a context that has ended. The processes stay watched afterwards.
func (t *Trial) Soak(ctx context.Context, d time.Duration) error {
	t.awaitAll(ctx)
	if t.needsSoak && d > 0 {
		t.sleep(ctx, d)
		// A process that was restarted meanwhile has its own soak. Further restarts do not extend the wait again.
		t.awaitAll(ctx)
		t.sleep(ctx, d-time.Since(t.latestStart()))
		t.repeatChecks()
		t.awaitAll(ctx)
	}
	if ctx.Err() == nil {
		t.needsSoak = false
	}
	ended := t.ctx.Err() // Read first, because a failure is stored before it ends t.ctx.
	return cmp.Or(t.Err(), ended, ctx.Err())
}

// Failed returns a channel that is closed at the first failure of the trial.
func (t *Trial) Failed() <-chan struct{} { return t.failed }

// Err returns the first failure of the trial, or nil. It is a *NotGoodError if a process has failed.
func (t *Trial) Err() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
}

// Close stops watching the processes. Err and Result keep their values. Close may be called more than once.
func (t *Trial) Close() {
	t.cancel()
	t.goroutines.Wait()
}

// fail keeps the first error. It ignores nil, and errors that follow from the end of the trial.
func (t *Trial) fail(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil || t.err != nil || t.ctx.Err() != nil {
		return
	}
	t.err = err
	close(t.failed)
	if !t.cfg.Lenient {
		t.cancel()
	}
}

// await waits until done returns true, or until ctx or the trial ends. It calls done with t.mu held.
func (t *Trial) await(ctx context.Context, done func() bool) {
	for {
		t.mu.Lock()
		finished, progress := done(), t.progress
		t.mu.Unlock()
		if finished {
			return
		}
		select {
		case <-progress:
		case <-ctx.Done():
			return
		case <-t.ctx.Done():
			return
		}
	}
}

// awaitAll waits until each watcher has a verdict.
func (t *Trial) awaitAll(ctx context.Context) {
	t.await(ctx, func() bool { return !slices.ContainsFunc(t.watchers, (*watcher).isPending) })
}

func (t *Trial) sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	case <-t.ctx.Done():
	}
}

// latestStart returns the last time at which a watched process became RUNNING.
func (t *Trial) latestStart() (latest time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range t.watchers {
		if w.runningSince.After(latest) {
			latest = w.runningSince
		}
	}
	return latest
}

// repeatChecks makes each good process pass its alive_check again. The regular checks may be too far apart to notice
// within the soak that a process has stopped working.
func (t *Trial) repeatChecks() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range t.watchers {
		if w.phase != phaseGood {
			continue
		}
		w.phase = phaseChecking
		select {
		case w.recheck <- struct{}{}:
		default: // A request is waiting already.
		}
	}
}
