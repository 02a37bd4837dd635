package heartbeat

import (
	"log/slog"
	"slices"
	"sync"
	"time"
)

// maxChanges is the number of status changes that a Registry retains.
const maxChanges = 1000

// Registry tracks the workers of a daemon and their recent status changes.
type Registry struct {
	logger    *slog.Logger
	createdAt time.Time // createdAt is the reference time for heartbeats.

	// mu guards the fields below and the status of every worker. It is never held during a blocking call.
	mu      sync.Mutex
	workers []*Worker
	changes []Change
}

// Snapshot is a copy of the contents of a Registry.
type Snapshot struct {
	Workers []State  // Workers is in registration order.
	Changes []Change // Changes holds the last 1,000 status changes, oldest first.
}

// State is the name and status of a worker or a sub-worker.
type State struct {
	Name   string
	Status Status
	Subs   []State // Subs lists the sub-workers in registration order.
}

// Change records a status change of a worker or a sub-worker.
type Change struct {
	When   time.Time
	Worker string
	Sub    string // Sub names the sub-worker, or is empty for the worker itself.
	Status Status
}

// New returns an empty Registry. It logs panics as errors and status changes at debug level. A nil logger logs
// nothing.
func New(logger *slog.Logger) *Registry {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	return &Registry{logger: logger, createdAt: time.Now()}
}

// Add returns the named worker. It registers the worker and the given sub-workers if they do not exist yet.
func (r *Registry) Add(name string, subs ...string) *Worker {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	w := r.findOrAdd(&r.workers, name, "")
	r.mu.Unlock()
	for _, sub := range subs {
		w.Sub(sub)
	}
	return w
}

// findOrAdd returns the matching worker in list, adding it if necessary. The caller must hold r.mu.
func (r *Registry) findOrAdd(list *[]*Worker, name, sub string) *Worker {
	for _, w := range *list {
		if w.name == name && w.sub == sub {
			return w
		}
	}
	w := &Worker{registry: r, name: name, sub: sub}
	*list = append(*list, w)
	r.recordChange(w)
	return w
}

// recordChange appends the worker's current status to the change log. The caller must hold r.mu.
func (r *Registry) recordChange(w *Worker) {
	if len(r.changes) == maxChanges {
		r.changes = slices.Delete(r.changes, 0, 1)
	}
	r.changes = append(r.changes, Change{When: time.Now(), Worker: w.name, Sub: w.sub, Status: w.status})
}

// Snapshot returns a copy of the current worker statuses and the change log.
func (r *Registry) Snapshot() Snapshot {
	if r == nil {
		return Snapshot{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := Snapshot{Workers: make([]State, 0, len(r.workers)), Changes: slices.Clone(r.changes)}
	for _, w := range r.workers {
		state := State{Name: w.name, Status: w.status}
		for _, sub := range w.subs {
			state.Subs = append(state.Subs, State{Name: sub.sub, Status: sub.status})
		}
		s.Workers = append(s.Workers, state)
	}
	return s
}
