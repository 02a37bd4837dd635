package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// event is an entry in the queue that drives the simulated time.
type event struct {
	at    time.Duration
	order uint64
	run   func()
	// tick marks a periodic event, which does not count as activity when RunUntilIdle waits for an idle
	// cluster.
	tick bool
}

func (e *event) before(f *event) bool { return e.at < f.at || e.at == f.at && e.order < f.order }

// eventHeap is a min-heap of events, ordered by time. Unlike container/heap, it does not allocate for each
// event.
type eventHeap []event

func (h *eventHeap) push(e event) {
	*h = append(*h, e)
	list := *h
	for i := len(list) - 1; i > 0; {
		parent := (i - 1) / 2
		if !list[i].before(&list[parent]) {
			return
		}
		list[i], list[parent] = list[parent], list[i]
		i = parent
	}
}

func (h *eventHeap) pop() event {
	list := *h
	first, last := list[0], len(list)-1
	list[0], list[last] = list[last], event{}
	list = list[:last]
	*h = list
	for i := 0; ; {
		child := 2*i + 1
		if child >= last {
			return first
		}
		if child+1 < last && list[child+1].before(&list[child]) {
			child++
		}
		if !list[child].before(&list[i]) {
			return first
		}
		list[i], list[child] = list[child], list[i]
		i = child
	}
}

// Run advances the simulated time by d, and processes all events that are due.
func (w *World) Run(d time.Duration) {
	end := w.now + d
	for w.runNextEvent(end) {
	}
	w.now = end
}

// RunUntilIdle advances the simulated time until the cluster is idle, but by no more than d.
func (w *World) RunUntilIdle(d time.Duration) { w.runUntilIdleFor(idleTime, d) }

// runUntilIdleFor advances the simulated time until only ticks have occurred for the time idle, but by no more than d.
func (w *World) runUntilIdleFor(idle, d time.Duration) {
	end := w.now + d
	w.lastActivity = w.now
	coming := func(e event) bool { return !e.tick && e.at <= end }
	for w.now-w.lastActivity < idle || slices.ContainsFunc(w.events, coming) {
		if !w.runNextEvent(end) {
			w.now = end
			return
		}
	}
}

// idleTime is how long only periodic ticks may occur before a cluster counts as idle. It covers two of the
// periodic comparisons of process lists.
const idleTime = (2*cluster.ComparePeriod + 1) * 5 * time.Second

// runNextEvent runs the next event if it is due by end and no invariant has been violated. It reports whether
// an event ran.
func (w *World) runNextEvent(end time.Duration) bool {
	if len(w.events) == 0 || w.events[0].at > end || w.Violation != "" {
		return false
	}
	e := w.events.pop()
	w.now = e.at
	if !e.tick {
		w.lastActivity = w.now
	}
	e.run()
	return true
}

func (w *World) after(d time.Duration, run func()) {
	w.schedule(d, false, run)
}

// afterTick is like after, but marks the event as a periodic tick that does not count as activity.
func (w *World) afterTick(d time.Duration, run func()) { w.schedule(d, true, run) }

func (w *World) schedule(d time.Duration, tick bool, run func()) {
	w.order++
	w.events.push(event{at: w.now + d, order: w.order, run: run, tick: tick})
}
