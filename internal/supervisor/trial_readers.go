package supervisor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Readers lets a Trial carry out restart_on_change for files that a roll-out writes. Otherwise the processes that read
// these files would restart all at once, a second later, and without being judged.
//
// The caller gets Readers from PauseReaders, writes the files, calls Update or Discard, and ends with Resume.
type Readers struct {
	trial  *Trial
	paused map[*managed]func() // the values resume restart_on_change
}

// PauseReaders pauses restart_on_change for all processes.
func (t *Trial) PauseReaders() *Readers {
	r := &Readers{trial: t, paused: map[*managed]func(){}}
	for _, m := range t.s.current.Load().all() {
		if m.files != nil && !isJob(m.spec) {
			r.paused[m] = m.files.Pause()
		}
	}
	return r
}

// Resume ends the pause. restart_on_change then acts on the changes that Update and Discard have not taken over.
func (r *Readers) Resume() {
	for m := range r.paused {
		r.resume(m)
	}
}

func (r *Readers) resume(m *managed) {
	r.paused[m]()
	delete(r.paused, m)
}

// takeOver keeps restart_on_change from acting on the changes so far, and ends the pause of a process.
func (r *Readers) takeOver(m *managed) {
	m.files.Accept()
	r.resume(m)
}

// keepPending ends the pause of the processes for which none of the files has changed. It returns a changed file for
// each of the others.
func (r *Readers) keepPending(paths []string) map[*managed]string {
	changed := map[*managed]string{}
	for m := range r.paused {
		if path := m.files.Inspect(paths).Pending; path != "" {
			changed[m] = path
		} else {
			r.resume(m)
		}
	}
	return changed
}

// Discard keeps the changes of the files from their readers, because a rollback is about to write the files again.
func (r *Readers) Discard(paths []string) {
	for m := range r.keepPending(paths) {
		r.takeOver(m)
	}
}

// Update restarts or signals the readers of the files that have changed, and judges them. If wanted is not nil, it
// also calls Trial.Update with it. Readers come first, so that they follow the endpoints while other processes are
// replaced. A reader that depends on other processes comes last, and a reader that is replaced starts only once.
func (r *Readers) Update(paths []string, wanted func(group string) bool) {
	t, changed := r.trial, r.keepPending(paths)
	if wanted != nil {
		stale := t.s.Stale()
		r.reload(changed, func(m *managed) bool {
			return len(m.spec.Needs) == 0 && !(wanted(m.spec.Group) && slices.Contains(stale, m.namespec()))
		})
		if t.ctx.Err() == nil {
			t.Update(wanted)
		}
	}
	r.reload(changed, t.s.current.Load().has)
	if t.Err() != nil && !t.cfg.Lenient { // A broken file must not reach further processes.
		r.Discard(paths)
	}
}

// reload gives the changed files to the paused readers that are due.
func (r *Readers) reload(changed map[*managed]string, isDue func(*managed) bool) {
	t, restarts := r.trial, map[*process.Spec]bool{}
	for _, m := range t.s.current.Load().all() {
		if r.paused[m] == nil || !isDue(m) || t.ctx.Err() != nil {
			continue
		}
		state := t.s.readState(m)
		takesSignal := m.spec.ChangeSig != 0 && state.info.State == process.Running
		if !takesSignal && !(t.runsOnce(m.spec) && state.isUp()) {
			restarts[m.spec] = true
			continue
		}
		// Only its own restart_on_change interrupts a manual task, and only a process that is down needs a start.
		r.takeOver(m)
		t.watchReader(m, state.isWorking() || t.cfg.Ran[m.namespec()])
		t.needsSoak = true
		m.fileChanged(changed[m])
	}
	t.takeTurns(func(spec *process.Spec) bool { return restarts[spec] }, func(m *managed, before processState) bool {
		if r.paused[m] != nil {
			r.takeOver(m)
		}
		return t.restartReader(m, before)
	})
}

// restartReader is restartProcess for a process that the trial may be watching already.
func (t *Trial) restartReader(m *managed, before processState) bool {
	w, began := t.watcherOf(m.namespec()), time.Now()
	restarted := t.restartProcess(m, before, false)
	if restarted && w != nil {
		t.needsSoak = true
		t.await(t.ctx, func() bool { return !w.runningSince.Before(began) || w.phase >= phaseStopped })
	}
	return restarted
}

// watchReader judges a process from now on, unless the trial does so already. ran says whether it worked before.
func (t *Trial) watchReader(m *managed, ran bool) {
	if t.hasHandled(m.namespec()) || t.cfg.Lenient && !t.cfg.Ran[m.namespec()] {
		return
	}
	t.watch(m, m.Watch(), criteria{tolerated: !ran, mayExit: t.runsOnce(m.spec) || t.mayExit(m, ran)})
}

// Include judges the readers of the files that were modified since a time. restart_on_change has restarted them by
// itself if a target has followed the endpoints. The processes in ran were RUNNING at that time, so they count even if
// they are down by now.
func (r *Readers) Include(paths []string, since time.Time, ran map[process.Namespec]bool) {
	for _, m := range r.trial.s.current.Load().all() {
		if r.paused[m] == nil {
			continue
		}
		status := m.files.Inspect(paths)
		state := r.trial.s.readState(m)
		switch {
		case status.Modified.Before(since), state.stopped, state.isStandby():
		case state.isUp() && status.Pending != "": // Update restarts and judges the process.
		case state.isUp() || ran[m.namespec()]:
			r.trial.watchReader(m, ran[m.namespec()])
		}
	}
}

// RestartFailedReaders starts the readers of the files that are in TrialConfig.Ran and have failed since. A rollback
// needs this if a target has become valid again while its reader was down.
func (t *Trial) RestartFailedReaders(paths []string) {
	failed := map[*process.Spec]bool{}
	for _, m := range t.s.current.Load().all() {
		if m.files != nil && t.cfg.Ran[m.namespec()] && !t.hasHandled(m.namespec()) && t.s.readState(m).failed {
			failed[m.spec] = !m.files.Inspect(paths).Modified.IsZero()
		}
	}
	t.Restart(func(spec *process.Spec) bool { return failed[spec] }, false)
}
