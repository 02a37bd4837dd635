package supervisor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Readers lets a Trial carry out restart_on_change for the files that a roll-out writes. A reader is a process
// that watches such a file. Without this type, the readers would restart a second later, and the roll-out would not
// check their health.
//
// The caller gets Readers from PauseReaders, writes the files, calls Update or Discard, and ends with Resume.
type Readers struct {
	trial  *Trial
	paused map[*proc]func() // Each value resumes restart_on_change for its process.
}

// PauseReaders pauses restart_on_change for all processes.
func (t *Trial) PauseReaders() *Readers {
	r := &Readers{trial: t, paused: map[*proc]func(){}}
	for _, m := range t.s.current.Load().all() {
		if m.files != nil && !isJob(m.spec) {
			r.paused[m] = m.files.Pause()
		}
	}
	return r
}

// Resume ends the pause. restart_on_change then acts on the file changes that Update and Discard have not
// handled.
func (r *Readers) Resume() {
	for m := range r.paused {
		r.resume(m)
	}
}

func (r *Readers) resume(m *proc) {
	r.paused[m]()
	delete(r.paused, m)
}

// takeOver marks the file changes so far as handled for m, and resumes its restart_on_change.
func (r *Readers) takeOver(m *proc) {
	m.files.Accept()
	r.resume(m)
}

// keepPending resumes the processes for which none of paths has changed. It returns the processes that stay
// paused, each with one changed path.
func (r *Readers) keepPending(paths []string) map[*proc]string {
	changed := map[*proc]string{}
	for m := range r.paused {
		if path := m.files.Inspect(paths).Pending; path != "" {
			changed[m] = path
		} else {
			r.resume(m)
		}
	}
	return changed
}

// Discard marks the changes to paths as handled without restarting any process, because a rollback is about to
// rewrite the files.
func (r *Readers) Discard(paths []string) {
	for m := range r.keepPending(paths) {
		r.takeOver(m)
	}
}

// KeepOlder is like Discard, but only for running processes that started before the given time and watch no file that
// differs from its content at that time. The argument different lists these files. KeepOlder skips processes that get a
// signal when a file changes, because they may have reread the files in the meantime.
func (r *Readers) KeepOlder(since time.Time, paths, different []string) {
	for m := range r.keepPending(paths) {
		info := m.Info()
		isOlder := info.State == process.Running && info.Start.Before(since)
		if isOlder && m.spec.ChangeSignal == 0 && m.files.Inspect(different).Pending == "" {
			r.takeOver(m)
		}
	}
}

// Update restarts or signals the processes that watch a changed file, and monitors their health. If wanted is
// not nil, Update also passes it to Trial.Update. The readers are handled first, so that they pick up new
// endpoints while other processes are replaced. A reader that has dependencies is handled last, and a reader
// that is replaced starts only once.
func (r *Readers) Update(paths []string, wanted func(group string) bool) {
	t, changed := r.trial, r.keepPending(paths)
	if wanted != nil {
		if t.beforeUpdate != nil {
			t.beforeUpdate()
		}
		stale := t.s.staleIn(wanted)
		r.reload(changed, func(m *proc) bool {
			return len(m.spec.Dependencies) == 0 && !slices.Contains(stale, m.namespec())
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

// reload restarts or signals each paused reader for which isDue returns true.
func (r *Readers) reload(changed map[*proc]string, isDue func(*proc) bool) {
	t, restarts := r.trial, map[*process.Spec]bool{}
	for _, m := range t.s.current.Load().all() {
		if r.paused[m] == nil || !isDue(m) || t.ctx.Err() != nil {
			continue
		}
		state := t.s.readState(m)
		takesSignal := m.spec.ChangeSignal != 0 && state.info.State == process.Running
		if !takesSignal && !(t.runsOnce(m.spec) && state.isUp()) {
			restarts[m.spec] = true
			continue
		}
		// A manual task is interrupted only by its own restart_on_change setting, and a running process that
		// accepts a signal needs no restart.
		r.takeOver(m)
		t.watchReader(m, state.isWorking() || t.cfg.Ran[m.namespec()])
		t.needsSoak = true
		t.s.handleFileChange(m, changed[m])
	}
	t.restartInOrder(func(spec *process.Spec) bool { return restarts[spec] }, func(m *proc, before processState) bool {
		if r.paused[m] != nil {
			r.takeOver(m)
		}
		return t.restartReader(m, before)
	})
}

// restartReader is like restartProcess, but also handles a process that the trial is already monitoring.
func (t *Trial) restartReader(m *proc, before processState) bool {
	w, began := t.watcherOf(m.namespec()), time.Now()
	restarted := t.restartProcess(m, before, false)
	if restarted && w != nil {
		t.needsSoak = true
		t.await(t.ctx, func() bool { return !w.runningSince.Before(began) || w.phase >= phaseRecycling })
	}
	return restarted
}

// watchReader begins to monitor m, unless the trial already does. ran reports whether m was working before the
// change.
func (t *Trial) watchReader(m *proc, ran bool) {
	if t.hasHandled(m.namespec()) || t.cfg.Lenient && !t.cfg.Ran[m.namespec()] {
		return
	}
	t.watch(m, m.Watch(), criteria{tolerated: !ran, mayExit: t.runsOnce(m.spec) || t.mayExit(m, ran)})
}

// Include monitors the readers of those paths that were modified at or after since. restart_on_change has
// already restarted such readers if a generated file was rewritten for new endpoints. The processes in ran were
// RUNNING at that time, so they are monitored even if they have gone down.
func (r *Readers) Include(paths []string, since time.Time, ran map[process.Namespec]bool) {
	for _, m := range r.trial.s.current.Load().all() {
		if r.paused[m] == nil {
			continue
		}
		status := m.files.Inspect(paths)
		state := r.trial.s.readState(m)
		switch {
		case status.Modified.Before(since), state.stopped, state.isStandby():
		case state.isUp() && status.Pending != "": // Update will restart and monitor the process.
		case state.isUp() || ran[m.namespec()]:
			r.trial.watchReader(m, ran[m.namespec()])
		}
	}
}

// RestartFailedReaders starts the failed processes that watch one of paths and are listed in TrialConfig.Ran. A
// rollback needs this if a generated file became valid again while its reader was down.
func (t *Trial) RestartFailedReaders(paths []string) {
	failed := map[*process.Spec]bool{}
	for _, m := range t.s.current.Load().all() {
		if m.files != nil && t.cfg.Ran[m.namespec()] && !t.hasHandled(m.namespec()) && t.s.readState(m).failed {
			failed[m.spec] = !m.files.Inspect(paths).Modified.IsZero()
		}
	}
	t.Restart(func(spec *process.Spec) bool { return failed[spec] }, false)
}
