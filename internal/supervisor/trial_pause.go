package supervisor

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// WhileStopped stops the wanted processes together, and calls change while none of them can start. The runs of jobs
// continue. The processes stay stopped afterwards, so that Update can replace them.
//
// The caller must call resume, even after an error. It starts the processes that have not been replaced.
func (t *Trial) WhileStopped(wanted func(*process.Spec) bool, change func() error) (resume func(), err error) {
	list := slices.DeleteFunc(t.s.current.Load().all(), func(m *proc) bool { return !wanted(m.spec) || isJobOrTask(m.spec) })
	for _, m := range list {
		t.cfg.WaitUnlocked(t.ctx, m.spec.Group)
		if err := t.checkDependencies(m); err != nil && m.PID() != 0 && !t.cfg.Lenient {
			return func() {}, err
		}
	}
	release, err := t.claimPrograms(list)
	defer release() // The reservation below keeps the budget in use.
	if err := cmp.Or(err, t.ctx.Err()); err != nil {
		return func() {}, err
	}
	ctx := t.cfg.DaemonCtx
	cmd, done := forReplacement(ctx)
	r := &replacement{Trial: t, suspended: map[*proc]processState{}}
	resume = func() {
		r.resumeSuspended()
		done()
	}
	t.s.reserve(&pendingRestart(cmd).reserved, list...)
	for _, m := range list {
		r.suspend(m, true)
	}
	t.s.releaseLeftovers(ctx, list)
	if err := (&update{Supervisor: t.s}).stopOld(ctx, cmd, list); err != nil {
		return resume, err
	}
	for _, orphan := range t.s.orphans {
		if !wanted(orphan.spec) {
			continue
		}
		if _, err := orphan.Wait(ctx, isFullyStopped); err != nil {
			return resume, err
		}
	}
	if err := holdStopped(ctx, list); err != nil {
		return resume, err
	}
	err = change()
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	releaseHolds(list)
	return resume, err
}

// AddNote adds a line for users to the result.
func (t *Trial) AddNote(text string) {
	t.record(func(result *TrialResult) { result.Notes = append(result.Notes, text) })
}
