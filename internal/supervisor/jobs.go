package supervisor

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// Jobs is the state of scheduled processes that persists across daemon restarts, keyed by namespec.
type Jobs struct {
	Jobs map[string]Job `json:"jobs"`
	legacyJobs
}

// Job is the persistent state of one scheduled process.
type Job struct {
	// Stopped is true if a user has stopped the job. The job does not run until it is started again.
	Stopped bool `json:"stopped,omitempty"`
	// IsStoppedByAll is true if only "stop all" has stopped the job. Without restore_state, that ends with the daemon.
	IsStoppedByAll bool `json:"stopped_by_all,omitempty"`
	// Due is the time of the next run. It shows a restarted daemon which runs it has missed.
	Due time.Time `json:"due,omitzero"`
	// Schedule is the schedule expression from which Due was computed.
	Schedule string `json:"schedule,omitempty"`
	// Outcome is set if the last run has failed or was missed. After a success, it has only the run times.
	Outcome process.Outcome `json:"outcome,omitzero"`
	// LastSuccess is when the last successful run ended, in Unix seconds, or 0.
	LastSuccess int64 `json:"last_success,omitempty"`
}

// JobStore persists the state of scheduled processes.
type JobStore interface {
	LoadJobs() Jobs
	SaveJobs(Jobs)
}

// saveInterval is the minimum time between two saves of next-run times. Stops and starts by users are saved at
// once.
const saveInterval = time.Second

// jobs tracks the state of the active scheduled processes. If store is nil, the state is not persisted.
type jobs struct {
	store JobStore

	mu     sync.Mutex
	byName map[string]Job
	dirty  bool // dirty is true if byName has unsaved changes.
	saving bool // saving is true while saveLoop runs.
	// hasDeferred is true if byName has changes that can wait for the next save.
	hasDeferred bool

	// writing serializes the calls of save. It is acquired before mu.
	writing lock
}

func loadJobs(memory JobStore) *jobs {
	j := &jobs{store: memory, writing: newLock(), byName: map[string]Job{}}
	if memory != nil {
		maps.Copy(j.byName, memory.LoadJobs().Jobs)
	}
	return j
}

// set replaces the state of one job. The zero Job deletes the entry. The caller must hold mu.
func (j *jobs) set(name string, job Job) {
	if before := j.byName[name]; before == job {
		return
	}
	j.dirty = j.store != nil
	j.byName[name] = job
	if job == (Job{}) {
		delete(j.byName, name)
	}
}

func (j *jobs) get(name string) Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.byName[name]
}

// setStopped records and saves whether a user has stopped the jobs in list. A stop by name or group outlasts a "stop
// all", whichever comes first.
func (j *jobs) setStopped(cmd intent.Command, stopped bool, list ...*proc) {
	j.mu.Lock()
	for _, m := range list {
		name := m.namespec().String()
		switch job := j.byName[name]; {
		case m.spec.Schedule == "" || m.isRemoved.Load():
		case job.Stopped != stopped:
			j.set(name, Job{Stopped: stopped, IsStoppedByAll: stopped && cmd.IsStopOfAll(), LastSuccess: job.LastSuccess})
		case !cmd.IsStopOfAll():
			job.IsStoppedByAll = false
			j.set(name, job)
		}
	}
	j.mu.Unlock()
	j.save()
}

// clearStops removes the recorded stops of the jobs in list, so that their schedules apply again.
func (j *jobs) clearStops(list ...*proc) {
	j.mu.Lock()
	for _, m := range list {
		if name := m.namespec().String(); j.byName[name].Stopped {
			j.set(name, Job{LastSuccess: j.byName[name].LastSuccess})
		}
	}
	j.mu.Unlock()
	j.save()
}

// recordRuns records the next run and the outcome of a job. It saves in the background and never waits for the disk.
func (j *jobs) recordRuns(ctx context.Context, spec *process.Spec, info process.Info) {
	next := info.FirstOpenRun()
	j.mu.Lock()
	defer j.mu.Unlock()
	name := spec.Namespec().String()
	job := Job{Due: next, Schedule: spec.Schedule}
	if next.IsZero() {
		job = Job{Stopped: j.byName[name].Stopped, IsStoppedByAll: j.byName[name].IsStoppedByAll}
	}
	if info.Outcome.IsProblem() {
		job.Outcome = info.Outcome
	} else if times := info.Outcome.RunTimes; times.Since != 0 && !next.IsZero() {
		job.Outcome = process.Outcome{Serial: 1, RunTimes: times} // It must supersede only the zero value.
	}
	before, wasDirty := j.byName[name], j.dirty
	job.LastSuccess = before.LastSuccess
	if info.Outcome.Result == process.RunSucceeded {
		job.LastSuccess = info.Outcome.Time
	}
	j.set(name, job)
	// Another success is not worth a write of its own if the next run causes one soon.
	isRoutine := before.Schedule == job.Schedule && !before.Outcome.IsProblem() && !job.Outcome.IsProblem()
	if isRoutine && !next.IsZero() && before.Due.Equal(next) && time.Until(next) < time.Minute {
		j.hasDeferred = j.hasDeferred || j.dirty
		j.dirty = wasDirty
	}
	if j.dirty && !j.saving {
		j.saving = true
		go j.saveLoop(ctx)
	}
}

// saveLoop saves the job state at most once per saveInterval, until no changes remain or ctx ends.
func (j *jobs) saveLoop(ctx context.Context) {
	for going := true; going; {
		j.save()
		wakeup.Sleep(ctx, saveInterval)
		j.mu.Lock()
		going = j.dirty && ctx.Err() == nil
		j.saving = going
		j.mu.Unlock()
	}
}

// save writes any unsaved changes to the store and waits for the write.
func (j *jobs) save() {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	changed, now := j.dirty || j.hasDeferred, Jobs{Jobs: maps.Clone(j.byName)}
	j.dirty = false
	j.hasDeferred = false
	j.mu.Unlock()
	if changed {
		j.store.SaveJobs(now)
	}
}

// drop deletes and saves the state of the jobs for which gone returns true.
func (j *jobs) drop(gone func(name string) bool) {
	j.forget(gone)
	j.save()
}

// forget is like drop, but leaves the write to the next save.
func (j *jobs) forget(gone func(name string) bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for name := range j.byName {
		if gone(name) {
			j.set(name, Job{})
		}
	}
}

// JobSuccesses returns when each job of this node last succeeded, without the jobs that never have. A job with replicas
// has the name of its program, and need not have a process here. For a job under a lease, the runs of all nodes count.
func (s *Supervisor) JobSuccesses() map[process.Namespec]time.Time {
	successes := map[process.Namespec]time.Time{}
	add := func(name process.Namespec, spec *process.Spec) {
		if !spec.RunsOnSchedule() {
			return
		}
		last := s.jobs.get(spec.Namespec().String()).LastSuccess
		if s.deps.Leases != nil {
			last = cmp.Or(s.deps.Leases.LocalOwnership(spec).Job.LastSuccess, last)
		}
		if last != 0 {
			successes[name] = time.Unix(last, 0)
		}
	}
	for _, g := range s.current.Load().added() {
		for _, m := range g.procs {
			if !m.isReplica() {
				add(m.namespec(), m.spec)
			}
		}
		for _, t := range g.config.Replicated { // A node has at most the first replica of a job.
			add(process.Namespec{Group: g.config.Name, Process: t.Program}, t.First)
		}
	}
	return successes
}

// planRuns computes the next run of each job in list without starting its schedule. It is called before the
// jobs become visible, so that clients always see a next run.
func (s *Supervisor) planRuns(list []*proc) {
	for _, m := range list {
		if due, holds := s.storedNextRun(m); holds && !m.isRestored {
			_ = m.PlanSchedule(s.work, due) // The call cannot fail, because the actor is not closed.
		}
	}
}

// startSchedule starts the schedule of a job, unless a user has stopped the job. It ignores other processes.
func (s *Supervisor) startSchedule(m *proc) {
	if due, holds := s.storedNextRun(m); holds && !m.stopRequested.Load() {
		_ = m.Schedule(s.work, due)
	} else if m.spec.Schedule != "" && !m.isReplica() {
		s.deps.Log.Warn("the schedule of '" + m.spec.Name +
			"' is inactive, because the job was stopped: start the job to resume it")
	}
}

// storedNextRun returns the persisted time of a job's next run, or the zero time if it is unknown. holds
// reports whether the process has a schedule that is not stopped. It is false for a replica, whose
// schedule startHeld begins.
func (s *Supervisor) storedNextRun(m *proc) (due time.Time, holds bool) {
	kept := s.jobs.get(m.namespec().String())
	if kept.Schedule == m.spec.Schedule {
		due = kept.Due
	}
	return due, m.spec.Schedule != "" && !kept.Stopped && !m.isReplica()
}

// handleClockChange makes all jobs check their schedules again after the system clock was changed.
func (s *Supervisor) handleClockChange() {
	for _, m := range s.current.Load().lexical() {
		if m.spec.Schedule != "" {
			m.CheckSchedule()
		}
	}
}
