package supervisor

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Jobs is what lasts of processes with a schedule between two runs of the daemon, by namespec.
type Jobs struct {
	Jobs map[string]Job `json:"jobs"`
}

// Job is one of them.
type Job struct {
	Stopped  bool      `json:"stopped,omitempty"`  // on request: it has no next run until it is started
	Due      time.Time `json:"due,omitzero"`       // its next run, with catch_up
	Schedule string    `json:"schedule,omitempty"` // that Due is of
}

// JobMemory keeps them.
type JobMemory interface {
	LoadJobs() Jobs
	SaveJobs(Jobs)
}

// savePause is the least time between two times that what the schedules do is saved. What users do is saved at once.
const savePause = time.Second

// jobs are those of the active processes. Without a memory they are forgotten.
type jobs struct {
	memory JobMemory

	mu      sync.Mutex
	now     map[string]Job
	changed bool // since they were saved
	saving  bool // by a goroutine

	writing lock // one at a time
}

func recallJobs(memory JobMemory) *jobs {
	j := &jobs{memory: memory, writing: newLock(), now: map[string]Job{}}
	if memory != nil {
		maps.Copy(j.now, memory.LoadJobs().Jobs)
	}
	return j
}

// set replaces one of them. The caller holds mu.
func (j *jobs) set(name string, job Job) {
	if before := j.now[name]; before == job {
		return
	}
	j.changed = j.memory != nil
	j.now[name] = job
	if job == (Job{}) {
		delete(j.now, name)
	}
}

func (j *jobs) get(name string) Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.now[name]
}

// stopped notes whether users have stopped processes, or want them to run again.
func (j *jobs) stopped(stopped bool, list ...*managed) {
	j.mu.Lock()
	for _, m := range list {
		name := m.namespec().String()
		if m.spec.Schedule != "" && !m.gone.Load() && j.now[name].Stopped != stopped {
			j.set(name, Job{Stopped: stopped})
		}
	}
	j.mu.Unlock()
	j.save()
}

// forget has the schedules of processes hold again that somebody has stopped.
func (j *jobs) forget(list ...*managed) {
	j.mu.Lock()
	for _, m := range list {
		if name := m.namespec().String(); j.now[name].Stopped {
			j.set(name, Job{})
		}
	}
	j.mu.Unlock()
	j.save()
}

// firstOpenRun returns the earliest run of a job that a later daemon would have to make up for.
func firstOpenRun(info process.Info) time.Time {
	if info.PendingRun != 0 && !info.NextRun.IsZero() {
		return time.Unix(info.PendingRun, 0)
	}
	return info.NextRun
}

// planned notes when a process with catch_up runs next. It never waits.
func (j *jobs) planned(ctx context.Context, spec *process.Spec, next time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	name := spec.Namespec().String()
	job := Job{Due: next, Schedule: spec.Schedule}
	if next.IsZero() {
		job = Job{Stopped: j.now[name].Stopped}
	}
	j.set(name, job)
	if j.changed && !j.saving {
		j.saving = true
		go j.follow(ctx)
	}
}

// follow saves what the schedules do until there is nothing left, or ctx ends.
func (j *jobs) follow(ctx context.Context) {
	for going := true; going; {
		j.save()
		select {
		case <-time.After(savePause):
		case <-ctx.Done():
		}
		j.mu.Lock()
		going = j.changed && ctx.Err() == nil
		j.saving = going
		j.mu.Unlock()
	}
}

// save returns when all is saved.
func (j *jobs) save() {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	changed, now := j.changed, maps.Clone(j.now)
	j.changed = false
	j.mu.Unlock()
	if changed {
		j.memory.SaveJobs(Jobs{now})
	}
}

// drop forgets those whose processes are gone.
func (j *jobs) drop(gone func(name string) bool) {
	j.mu.Lock()
	for name := range maps.Clone(j.now) {
		if gone(name) {
			j.set(name, Job{})
		}
	}
	j.mu.Unlock()
	j.save()
}

// planRuns has a client that asks before the processes are started see when those with a schedule run next. It comes before they can be seen.
func (s *Supervisor) planRuns(list []*managed) {
	for _, m := range list {
		if due, holds := s.dueRun(m); holds && !m.resumes {
			_ = m.PlanSchedule(s.work, due) // an active process answers
		}
	}
}

// schedule has a process run by its schedule, if it has one and nobody has stopped it.
func (s *Supervisor) schedule(m *managed) {
	if due, holds := s.dueRun(m); holds {
		_ = m.Schedule(s.work, due)
	} else if m.spec.Schedule != "" {
		s.deps.Log.Warn("the schedule of '" + m.spec.Name +
			"' does not hold, as it was stopped: start it to have it run again")
	}
}

// dueRun returns when a daemon before this one would have run a process next, zero when nobody knows, and whether it has a schedule that holds.
func (s *Supervisor) dueRun(m *managed) (due time.Time, holds bool) {
	kept := s.jobs.get(m.namespec().String())
	if kept.Schedule == m.spec.Schedule {
		due = kept.Due
	}
	return due, m.spec.Schedule != "" && !kept.Stopped
}

// clockSet has the processes with a schedule look at the wall clock, which was set.
func (s *Supervisor) clockSet() {
	for _, m := range s.current.Load().lexical() {
		if m.spec.Schedule != "" {
			m.LookAtClock()
		}
	}
}
