package probe

import (
	"math/rand/v2"
	"slices"
	"time"
)

// granularity returns the unit to which the task's due times are rounded up. Rounding lets tasks share
// wake-ups, which cost more than a check.
func (t *Task) granularity() time.Duration {
	return min(max(t.request.Period/100, minGranularity), 10*minGranularity)
}

const minGranularity = 10 * time.Millisecond

// The pause between two ready checks is a quarter of the time since the task started, within these bounds.
// After rounding, the longest pause is one second.
const minPause, maxPause = 50 * time.Millisecond, time.Second - minGranularity

// jitterPerTask is how much each alive check widens the window over which the checks are randomly spread.
// Thousands of checks that started together are thus spread over their whole period, while a few checks barely
// move.
const jitterPerTask = 10 * time.Millisecond

// nextDueTime returns when to run the task again after a check that has just finished.
func (t *Task) nextDueTime(now time.Time) time.Time {
	period := t.request.Period
	if period == 0 {
		return now.Add(min(max(now.Sub(t.startedAt)/4, minPause), maxPause))
	}
	due := t.due.Add(period)
	if !t.hasJitter {
		t.hasJitter = true
		most := min(period, time.Duration(t.prober.aliveChecks.Load())*jitterPerTask) + 1
		due = due.Add(rand.N(most) - most/2)
	}
	// Whole missed periods are skipped, so that the tasks keep their offsets.
	if late := now.Sub(due); late >= 0 {
		due = due.Add(late.Truncate(period) + period)
	}
	return due
}

// schedule queues a task for the given time, unless the task was stopped.
func (p *Prober) schedule(t *Task, due time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	grain := t.granularity()
	t.due = p.startedAt.Add((due.Sub(p.startedAt) + grain - 1).Truncate(grain))
	if p.queue.add(t) && !p.isDispatching {
		p.timer.Reset(time.Until(t.due))
	}
}

// runDueTasks runs the non-blocking check of each due task, and hands the checks that would block to workers.
func (p *Prober) runDueTasks() {
	p.mu.Lock()
	if p.isDispatching || p.ctx.Err() != nil {
		p.mu.Unlock()
		return
	}
	p.isDispatching = true
	p.work.Add(1)
	p.mu.Unlock()
	defer p.work.Done()

	for tasks := p.takeDueTasks(); tasks != nil; tasks = p.takeDueTasks() {
		for _, t := range tasks {
			if t.ctx.Err() != nil {
				continue
			}
			if err := t.tryCheck(); err == errWouldBlock {
				p.handToWorker(t)
			} else {
				t.handleResult(err)
			}
		}
	}
}

// takeDueTasks returns the next batch of due tasks. If none is due, it sets the timer, clears isDispatching and
// returns nil.
func (p *Prober) takeDueTasks() []*Task {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) > 0 && p.ctx.Err() == nil {
		first := p.queue[0]
		pause := time.Until(first.due)
		if pause <= 0 {
			p.queue = slices.Delete(p.queue, 0, 1)
			return first.tasks
		}
		p.timer.Reset(pause)
	}
	p.isDispatching = false
	return nil
}

// queue groups tasks by their due time, earliest first. Thousands of tasks share a few hundred ticks.
type queue []tick

type tick struct {
	due   time.Time
	tasks []*Task // tasks is never empty.
}

func (q queue) find(due time.Time) (int, bool) {
	return slices.BinarySearchFunc(q, due, func(t tick, due time.Time) int { return t.due.Compare(due) })
}

// add inserts the task and reports whether it created a new earliest tick.
func (q *queue) add(t *Task) bool {
	i, found := q.find(t.due)
	if !found {
		*q = slices.Insert(*q, i, tick{due: t.due})
	}
	(*q)[i].tasks = append((*q)[i].tasks, t)
	return i == 0 && !found
}

// remove deletes the task from the queue if it is present.
func (q *queue) remove(t *Task) {
	i, found := q.find(t.due)
	if !found {
		return
	}
	at := &(*q)[i]
	if n := slices.Index(at.tasks, t); n >= 0 {
		at.tasks = slices.Delete(at.tasks, n, n+1)
	}
	if len(at.tasks) == 0 {
		*q = slices.Delete(*q, i, i+1)
	}
}
