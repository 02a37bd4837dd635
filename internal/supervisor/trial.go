package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// startLimit is how long a Trial waits for a process beyond its startsecs. It matters for a process that waits for others.
const startLimit = 10 * time.Minute

// TrialConfig says how a Trial treats processes.
type TrialConfig struct {
	// Lenient has the trial change all processes, whatever becomes of them. Only those of Ran have to be good.
	Lenient bool
	// Ran are processes that the trial starts if it changes them, although they do not start by themselves.
	Ran map[process.Namespec]bool
	// Elsewhere reports whether the cluster runs a process on another node, so that it must not be started again here.
	Elsewhere func(process.Namespec) bool
	// Unlocked waits until the processes of a group may be stopped.
	Unlocked func(ctx context.Context, group string)
	// Whole ends with the daemon. Only its end interrupts a process between its stop and its start.
	Whole context.Context
}

// NotGoodError says which process has failed a Trial.
type NotGoodError struct {
	Info process.Info // when it failed
}

// Error implements error.
func (e *NotGoodError) Error() string {
	return e.Info.Namespec().String() + " is " + e.Info.State.String()
}

// A Trial changes processes one after the other, and watches whether they stay good: RUNNING, or ended as expected. One goroutine uses it, and ends with Soak.
type Trial struct {
	TrialConfig
	s        *Supervisor
	ctx      context.Context // ends with the first failure, unless the trial is lenient
	cancel   context.CancelFunc
	ready    []<-chan struct{}
	watchers sync.WaitGroup

	mu     sync.Mutex
	failed error // the first
}

// NewTrial returns a Trial that the end of ctx ends early.
func (s *Supervisor) NewTrial(ctx context.Context, cfg TrialConfig) *Trial {
	t := &Trial{TrialConfig: cfg, s: s}
	t.ctx, t.cancel = context.WithCancel(ctx)
	return t
}

// Update makes the wanted groups what the configuration says that was read last, as RollGroup does. The processes of a new group start together.
func (t *Trial) Update(wanted func(group string) bool) {
	cfg := t.s.loaded.Load()
	changes, specs := t.s.Changes(cfg.Config), map[string][]*process.Spec{}
	for _, g := range cfg.Groups {
		specs[g.Name] = g.Specs
	}
	names := slices.DeleteFunc(slices.Concat(changes.Removed, changes.Changed, changes.Added), func(name string) bool { return !wanted(name) })
	for _, name := range neededFirst(names, specs) {
		u, err := t.s.newUpdate(cfg, name)
		if err == nil {
			t.Unlocked(t.ctx, name)
			err = u.roll(t.ctx, t.Whole, func(m *managed, before *process.Info) bool {
				steps, ran := m.Watch(), t.ran(m)
				t.s.startThose([]*managed{m}, func(m *managed) bool { return u.starts(m) || ran })
				if (ran || u.starts(m) && !t.Lenient && (before == nil || before.State == process.Running)) && !m.Info().Disabled {
					if ready := t.watch(m, steps); !slices.Contains(changes.Added, name) {
						<-ready
						t.Unlocked(t.ctx, name)
					}
				}
				return t.ctx.Err() == nil
			})
		}
		if t.fail(err); t.ctx.Err() != nil {
			return
		}
	}
}

// Restart restarts the wanted processes that are up, and starts those that have failed. With first, those with autostart have to be good even if they were not before.
func (t *Trial) Restart(wanted func(*process.Spec) bool, first bool) {
	for _, m := range t.s.current.Load().all() {
		if !wanted(m.spec) || m.spec.Schedule != "" { // a job has the new version at its next run
			continue
		}
		if m.Info().PID != 0 {
			t.Unlocked(t.ctx, m.spec.Group)
		}
		before, ran := m.Info(), t.ran(m)
		up := before.State == process.Running || before.State == process.Starting
		switch {
		case t.ctx.Err() != nil:
			return
		case before.Disabled, !up && !ran && (!hasFailed(&before) || t.Elsewhere(m.namespec())):
			continue
		}
		steps, err := t.restart(m)
		switch judged := ran || !t.Lenient && (before.State == process.Running || first && m.spec.Autostart); {
		case !judged:
		case err != nil:
			t.fail(fmt.Errorf("%s cannot be started: %w", m.namespec(), err))
		default:
			<-t.watch(m, steps)
		}
	}
}

func (t *Trial) ran(m *managed) bool { return t.Ran[m.namespec()] && !t.Elsewhere(m.namespec()) }

// restart stops a process and starts it. If its command is missing, it becomes FATAL, so that the next version starts it again.
func (t *Trial) restart(m *managed) (*child.Watch, error) {
	ctx, done := ForRestart(t.Whole)
	defer done()
	t.s.releaseLeft(ctx, []*managed{m})
	if err := (&update{Supervisor: t.s}).stopOld(ctx, []*managed{m}); err != nil {
		return nil, err
	}
	steps := m.Watch()
	_, err := operation(t.s.start).begin(ctx, m)
	if bad, ok := errors.AsType[*child.CommandError](err); ok {
		_ = m.Fail(ctx, bad.Fault()) // an error means that the process is not there any more
	}
	if errors.Is(err, process.ErrAlreadyStarted) { // for another process that needs it
		err = nil
	}
	return steps, err
}

// watch follows a process from its start to the end of the trial. The channel is closed when the process is RUNNING or has failed.
func (t *Trial) watch(m *managed, steps *child.Watch) <-chan struct{} {
	ready := make(chan struct{})
	t.ready = append(t.ready, ready)
	t.watchers.Go(func() {
		patience, cancel := context.WithTimeout(t.ctx, time.Duration(m.spec.StartSecs)*time.Second+startLimit)
		defer cancel()
		begun := false
		info, err := steps.Until(patience, func(i process.Info) bool {
			begun = begun || i.State == process.Starting || i.State == process.Running
			return begun && (i.State != process.Starting || i.Culprit != "")
		})
		if err != nil || info.State != process.Running {
			t.fail(&NotGoodError{steps.Info()})
			close(ready)
			return
		}
		close(ready)
		_, err = steps.Until(t.ctx, func(i process.Info) bool { return i.State != process.Running || i.Unhealthy.Reason != "" })
		if info = steps.Info(); err == nil && !(info.State == process.Exited && info.Expected) {
			t.fail(&NotGoodError{info})
		}
	})
	return ready
}

// fail keeps the first error. What follows from the end of the trial is none.
func (t *Trial) fail(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil || t.ctx.Err() != nil {
		return
	}
	if t.failed = cmp.Or(t.failed, err); !t.Lenient {
		t.cancel()
	}
}

// Soak waits until all processes that have to be good are RUNNING, and then for d if there are any. It ends the trial and returns its first failure.
func (t *Trial) Soak(d time.Duration) error {
	for _, ready := range t.ready {
		<-ready
	}
	if len(t.ready) > 0 {
		select {
		case <-time.After(d):
		case <-t.ctx.Done():
		}
	}
	err := t.ctx.Err()
	t.cancel()
	t.watchers.Wait()
	return cmp.Or(t.failed, err)
}
