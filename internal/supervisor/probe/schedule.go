package probe

import (
	"math/rand/v2"
	"slices"
	"time"
)

// grain is what the due times of a task are rounded up to, so that tasks share wake-ups: each costs more than a check.
func (t *Task) grain() time.Duration {
	return min(max(t.question.Period/100, minGrain), 10*minGrain)
}

const minGrain = 10 * time.Millisecond

// The pauses between two questions whether a program is ready: a quarter of the time that it has taken so far, within these bounds. With the
// grain, the longest is a second.
const minPause, maxPause = 50 * time.Millisecond, time.Second - minGrain

// room is what each alive check has of a period on average: the second time that they are asked, thousands that were started together are spread over the
// period, and a few stay where they are.
const room = 10 * time.Millisecond

// next returns when a task is asked again that has answered just now.
func (t *Task) next(now time.Time) time.Time {
	period := t.question.Period
	if period == 0 {
		return now.Add(min(max(now.Sub(t.begun)/4, minPause), maxPause))
	}
	due := t.due.Add(period)
	if !t.spread {
		t.spread = true
		most := min(period, time.Duration(t.prober.alive.Load())*room) + 1
		due = due.Add(rand.N(most) - most/2)
	}
	if late := now.Sub(due); late >= 0 { // periods that have passed are left out, so that tasks stay spread
		due = due.Add(late.Truncate(period) + period)
	}
	return due
}

// put has a task asked when it is due, unless it was stopped.
func (p *Prober) put(t *Task, due time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	grain := t.grain()
	t.due = p.begun.Add((due.Sub(p.begun) + grain - 1).Truncate(grain))
	if p.queue.add(t) && !p.turning {
		p.timer.Reset(time.Until(t.due))
	}
}

// turn looks at all tasks that are due, one after the other. What does not answer at once is left to a worker.
func (p *Prober) turn() {
	p.mu.Lock()
	if p.turning || p.ctx.Err() != nil {
		p.mu.Unlock()
		return
	}
	p.turning = true
	p.work.Add(1)
	p.mu.Unlock()
	defer p.work.Done()

	for tasks := p.take(); tasks != nil; tasks = p.take() {
		for _, t := range tasks {
			if t.ctx.Err() != nil {
				continue
			}
			if err := t.look(); err == errLater {
				p.employ(t)
			} else {
				t.answered(err)
			}
		}
	}
}

// take returns tasks that are due. If there are none the turn has ended, and the timer is set to the next ones.
func (p *Prober) take() []*Task {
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
	p.turning = false
	return nil
}

// queue holds tasks by the moment when they are due, the next ones first. Thousands of tasks share some hundred moments.
type queue []tick

type tick struct {
	due   time.Time
	tasks []*Task // never empty
}

func (q queue) find(due time.Time) (int, bool) {
	return slices.BinarySearchFunc(q, due, func(t tick, due time.Time) int { return t.due.Compare(due) })
}

// add reports whether the task begins a tick that comes before all others.
func (q *queue) add(t *Task) bool {
	i, found := q.find(t.due)
	if !found {
		*q = slices.Insert(*q, i, tick{due: t.due})
	}
	(*q)[i].tasks = append((*q)[i].tasks, t)
	return i == 0 && !found
}

// remove takes a task out that may be there.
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
