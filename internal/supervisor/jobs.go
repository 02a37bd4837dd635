package supervisor

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// Jobs is the state of scheduled processes that persists across daemon restarts, keyed by namespec.
type Jobs struct {
	Jobs map[string]Job `json:"jobs"`
	// StopsOfAll records the jobs and replicas that "stop all" has stopped, including the replicas of services.
	// Releases up to 0.6 drop it.
	StopsOfAll map[string]StopOfAll `json:"stops_of_all,omitempty"`
}

// Job is the persistent state of one scheduled process.
type Job struct {
	// Stopped is true if a user has stopped the job. The job does not run until it is started again.
	Stopped bool `json:"stopped,omitempty"`
	// Due is the time of the next run. It shows a restarted daemon which runs it has missed.
	Due time.Time `json:"due,omitzero"`
	// Schedule is the schedule expression from which Due was computed.
	Schedule string `json:"schedule,omitempty"`
	// Outcome is set if the last run has failed or was missed. After a success, it has only the run times.
	Outcome process.Outcome `json:"outcome,omitzero"`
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

	mu         sync.Mutex
	byName     map[string]Job
	stopsOfAll map[string]StopOfAll
	dirty      bool // dirty is true if the maps have unsaved changes.
	saving     bool // saving is true while saveLoop runs.

	// writing serializes the calls of save. It is acquired before mu.
	writing lock
}

func loadJobs(memory JobStore) *jobs {
	j := &jobs{store: memory, writing: newLock(), byName: map[string]Job{}, stopsOfAll: map[string]StopOfAll{}}
	if memory != nil {
		stored := memory.LoadJobs()
		maps.Copy(j.byName, stored.Jobs)
		maps.Copy(j.stopsOfAll, stored.StopsOfAll)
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

// setStopped records and saves whether a user has stopped the jobs in list.
func (j *jobs) setStopped(stopped bool, list ...*proc) {
	j.mu.Lock()
	for _, m := range list {
		name := m.namespec().String()
		if m.spec.Schedule != "" && !m.isRemoved.Load() && j.byName[name].Stopped != stopped {
			j.set(name, Job{Stopped: stopped})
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
			j.set(name, Job{})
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
		job = Job{Stopped: j.byName[name].Stopped}
	}
	if info.Outcome.IsProblem() {
		job.Outcome = info.Outcome
	} else if times := info.Outcome.RunTimes; times.Since != 0 && !next.IsZero() {
		job.Outcome = process.Outcome{Serial: 1, RunTimes: times} // It must supersede only the zero value.
	}
	// New run times alone are not worth a write if the next run causes one soon.
	before := j.byName[name]
	if before.Due.Equal(next) && !before.Outcome.IsProblem() && job.Outcome.Result == "" && time.Until(next) < time.Minute {
		job.Outcome = before.Outcome
	}
	j.set(name, job)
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
	changed, now := j.dirty, Jobs{Jobs: maps.Clone(j.byName), StopsOfAll: maps.Clone(j.stopsOfAll)}
	j.dirty = false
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

// planRuns computes the next run of each job in list without starting its schedule. It is called before the
// jobs become visible, so that clients always see a next run.
func (s *Supervisor) planRuns(list []*proc) {
	for _, m := range list {
		if due, holds := s.storedNextRun(m); holds && !m.isRestored {
			_ = m.PlanSchedule(s.work, due) // The call cannot fail, because the actor is not closed.
		}
	}
}

// recordRestoredJobs stores the next runs after an upgrade in place. Earlier releases store them only with catch_up.
func (s *Supervisor) recordRestoredJobs() {
	for _, m := range s.current.Load().lexical() {
		if m.spec.Schedule != "" {
			s.jobs.recordRuns(s.work, m.spec, m.Info())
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
