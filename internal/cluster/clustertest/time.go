package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// The time of a world is a queue of events.

type event struct {
	at    time.Duration
	order uint64
	run   func()
	tick  bool // it happens again and again, and changes nothing
}

func (e *event) before(f *event) bool { return e.at < f.at || e.at == f.at && e.order < f.order }

// eventHeap has the next event first. It is container/heap without an allocation for each event.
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

// Run lets time pass.
func (w *World) Run(d time.Duration) {
	end := w.now + d
	for w.next(end) {
	}
	w.now = end
}

// Rest lets time pass until the cluster is at rest, or until d is over.
func (w *World) Rest(d time.Duration) {
	end := w.now + d
	w.latest = w.now
	coming := func(e event) bool { return !e.tick && e.at <= end }
	for w.now-w.latest < restTime || slices.ContainsFunc(w.events, coming) {
		if !w.next(end) {
			w.now = end
			return
		}
	}
}

// restTime is how long a cluster has to do nothing but tick to be at rest: time for two comparisons of processes.
const restTime = (2*cluster.ComparePeriod + 1) * 5 * time.Second

// next has the next event happen, if there is one until then.
func (w *World) next(end time.Duration) bool {
	if len(w.events) == 0 || w.events[0].at > end || w.Violation != "" {
		return false
	}
	e := w.events.pop()
	w.now = e.at
	if !e.tick {
		w.latest = w.now
	}
	e.run()
	return true
}

func (w *World) after(d time.Duration, run func()) {
	w.schedule(d, false, run)
}

// regularly is after for what happens again and again.
func (w *World) regularly(d time.Duration, run func()) { w.schedule(d, true, run) }

func (w *World) schedule(d time.Duration, tick bool, run func()) {
	w.order++
	w.events.push(event{at: w.now + d, order: w.order, run: run, tick: tick})
}
