package deploy

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A linkTrial fails the trial of a new version whose programs remove their shared links. It lasts until the rollback
// has ended, because those programs may start again until then. A nil linkTrial finds no fault.
type linkTrial struct {
	trial *supervisor.Trial

	mu    sync.Mutex
	guard appdir.LinkGuard
}

// beginLinkTrial takes over a guard, and makes the trial inspect the links before it stops a replica.
func (l *localNode) beginLinkTrial(subject rollout.Subject, guard appdir.LinkGuard, trial *supervisor.Trial) {
	t := &linkTrial{trial: trial, guard: guard}
	trial.BeforeBatch(func(ctx context.Context, _ []process.Namespec) {
		_ = t.inspect(ctx) // The trial reports the error.
	})
	l.linkTrials.Store(subject, t)
}

func (l *localNode) findLinkTrial(subject rollout.Subject) *linkTrial {
	found, _ := l.linkTrials.Load(subject)
	t, _ := found.(*linkTrial)
	return t
}

// setAsideUnlinked keeps a rollback from taking a late, empty file for the newest copy of a shared one.
func (l *localNode) setAsideUnlinked(subject rollout.Subject) {
	l.recordFailure(l.ctx, subject.Name()+" has run without its data", l.findLinkTrial(subject).check(l.ctx))
}

// inspect fails the trial if a link is lost, and returns that error.
func (t *linkTrial) inspect(ctx context.Context) error {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.guard.Inspect(ctx)
	t.trial.Reject(err)
	return err
}

// check calls LinkGuard.Check.
func (t *linkTrial) check(ctx context.Context) error {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.guard.Check(ctx)
}

func (l *localNode) endLinkTrial(subject rollout.Subject) {
	if t := l.findLinkTrial(subject); t != nil {
		l.linkTrials.Delete(subject)
		t.mu.Lock()
		defer t.mu.Unlock()
		t.guard.Close()
		t.guard = appdir.LinkGuard{}
	}
}
