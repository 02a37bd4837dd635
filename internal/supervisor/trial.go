package supervisor

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// TrialConfig configures a Trial. A nil function is treated as a function that returns false or does nothing.
type TrialConfig struct {
	// Lenient makes the trial change all processes even after a failure, as a rollback requires. Only the
	// processes in Ran are then checked for health. The serving replicas of a program that has failed still stay,
	// unless the roll-out is forced.
	Lenient bool
	// Ran lists the processes that were RUNNING before an earlier trial. That is either the trial being rolled
	// back, or an attempt that an in-place upgrade interrupted. This trial treats them as previously RUNNING.
	Ran map[process.Namespec]bool
	// Managed reports whether the cluster's Master decides where a process runs. The trial replaces such a process in
	// place if it is up on this node, and never starts one that is down here.
	Managed func(process.Namespec) bool
	// Sequenced reports whether the rules give a managed process a start_sequence. Such a process is not
	// treated as a manually started task.
	Sequenced func(process.Namespec) bool
	// OneShot reports whether a process is meant to exit (the rule wait_exit).
	OneShot func(process.Namespec) bool
	// Drained reports whether this node is drained, and so should not take on new work. The [Trial] then does not
	// start a process that is down, unless the process is listed in Ran. See [Supervisor.StartWithheld].
	Drained func() bool
	// WaitUnlocked blocks until the processes of a group may be stopped.
	WaitUnlocked func(ctx context.Context, group string)
	// DaemonCtx ends when the daemon does, and carries the caller that is recorded in the history. Only the end
	// of this context can interrupt a restart between the stop and the start.
	DaemonCtx context.Context
}

// A Trial applies a change to one process or batch of replicas at a time, and then monitors them until Close. A
// process is healthy if it is RUNNING, has passed its health check, and does not exit. Jobs and one-shot
// programs may exit with an expected status, and so may a worker whose process.Predecessor did.
//
// Failed, Err and Result may be called from any goroutine. The other methods must not be called concurrently.
type Trial struct {
	cfg        TrialConfig
	s          *Supervisor
	ctx        context.Context // ctx ends at Close or, unless Lenient is set, at the first failure.
	cancel     context.CancelFunc
	failed     chan struct{}
	goroutines sync.WaitGroup
	needsSoak  bool // needsSoak is true if a process was added after the last complete Soak.
	hasServed  atomic.Bool
	// endsRuns is true if EndRuns was called.
	endsRuns bool
	// stopsWith is the argument of StopWith.
	stopsWith []dependency.Run
	// isSurplus is nil unless SkipSurplus was called.
	isSurplus func(*process.Spec) bool
	// carriesStop is nil unless CarryStops was called.
	carriesStop func(*process.Spec) bool
	// onSoak is nil unless OnSoak was called.
	onSoak func()
	// beforeUpdate is nil unless BeforeUpdate was called.
	beforeUpdate func()
	// beforeBatch holds the functions that were passed to BeforeBatch, in that order.
	beforeBatch []func(context.Context, []process.Namespec)
	// spares is set from ProveSparesFirst until the step begins.
	spares *spareStep
	// replicaRestarts has the replicas that the node held when the trial began, with their numbers of restarts.
	replicaRestarts map[*proc]uint64
	// predecessors has an entry for each program whose old version has recycled on this node.
	predecessors map[process.Namespec]process.Predecessor

	mu       sync.Mutex
	err      error // err is the first failure of the trial.
	watchers []*watcher
	progress chan struct{} // progress is closed and replaced whenever a watcher changes phase.
	result   TrialResult   // result lacks the fields that Result derives from the watchers.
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
	if cfg.Drained == nil {
		cfg.Drained = func() bool { return false }
	}
	if cfg.WaitUnlocked == nil {
		cfg.WaitUnlocked = func(context.Context, string) {}
	}
	if cfg.DaemonCtx == nil {
		cfg.DaemonCtx = context.WithoutCancel(ctx)
	}
	t := &Trial{cfg: cfg, s: s, failed: make(chan struct{}), progress: make(chan struct{})}
	t.replicaRestarts = s.countReplicaRestarts()
	t.predecessors = map[process.Namespec]process.Predecessor{}
	for _, m := range s.current.Load().all() {
		t.notePredecessor(m, s.readState(m))
	}
	t.ctx, t.cancel = context.WithCancel(ctx)
	return t
}

// Include begins to monitor the wanted processes that are up on this node but not yet monitored, because the
// Master started them. If tolerated is not nil and returns true for a process, its failure is only listed in
// the result and does not fail the trial.
func (t *Trial) Include(wanted func(*process.Spec) bool, tolerated func(process.Namespec) bool) {
	for _, m := range t.s.current.Load().all() {
		if !wanted(m.spec) || isJobOrTask(m.spec) || t.hasHandled(m.namespec()) {
			continue
		}
		watch := m.Watch()
		if info := watch.Info(); !info.State.IsRunning() && !info.Again {
			continue
		}
		t.recordStart(m.namespec(), false)
		t.watch(m, watch, criteria{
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
		if t.onSoak != nil && t.ctx.Err() == nil {
			t.onSoak()
		}
		t.sleep(ctx, d)
		// A process that restarted in the meantime must also stay up for d. Further restarts do not extend the
		// wait.
		t.awaitAll(ctx)
		t.sleep(ctx, d-time.Since(t.latestStart()))
		t.repeatChecks()
		t.awaitAll(ctx)
	}
	if ctx.Err() == nil {
		t.needsSoak = false
	}
	// t.ctx is read before t.Err, because fail stores the error before it cancels t.ctx.
	ended := t.ctx.Err()
	return cmp.Or(t.Err(), ended, ctx.Err())
}

// OnSoak makes Soak call f when the processes have passed their first checks, and the soak time begins.
func (t *Trial) OnSoak(f func()) { t.onSoak = f }

// Reject fails the trial unless err is nil. It may be called from any goroutine.
func (t *Trial) Reject(err error) { t.fail(err) }

// Failed returns a channel that is closed at the first failure of the trial.
func (t *Trial) Failed() <-chan struct{} { return t.failed }

// Err returns the first failure of the trial, or nil. The error is an *UnhealthyError if a process has failed.
func (t *Trial) Err() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
}

// HasServed reports whether any watched process has been RUNNING without being withheld from visitors.
func (t *Trial) HasServed() bool { return t.hasServed.Load() }

// Close stops watching the processes. Err and Result keep their values. Close may be called more than once.
func (t *Trial) Close() {
	t.cancel()
	t.goroutines.Wait()
}

// fail records the first error of the trial. It ignores nil, and errors that occur after the trial has ended.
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

// awaitAll waits until no monitored process is still starting or being checked.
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

// repeatChecks makes each healthy process pass its health check again. The regular checks may be too infrequent
// to detect a failure within the soak time.
func (t *Trial) repeatChecks() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range t.watchers {
		if w.phase != phaseHealthy {
			continue
		}
		w.phase = phaseChecking
		select {
		case w.recheck <- struct{}{}:
		default: // A recheck is already pending.
		}
	}
}
