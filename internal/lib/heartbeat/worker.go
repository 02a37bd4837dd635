package heartbeat

import (
	"sync/atomic"
	"time"
)

// Worker represents a long-running component of the daemon, or a sub-worker of such a component.
type Worker struct {
	registry *Registry
	name     string
	// sub is the name of the sub-worker, or "" for a top-level worker.
	sub string
	// beat is the time of the last heartbeat, in nanoseconds since registry.createdAt plus 1. Zero means no
	// heartbeat yet.
	beat atomic.Int64

	// status and subs are guarded by registry.mu.
	status Status
	subs   []*Worker
}

// Sub returns the named sub-worker, registering it if necessary. Sub-workers cannot be nested.
func (w *Worker) Sub(name string) *Worker {
	if w == nil {
		return nil
	}
	w.registry.mu.Lock()
	defer w.registry.mu.Unlock()
	return w.registry.findOrAdd(&w.subs, w.name, name)
}

// Set changes the status of the worker to s. It does nothing if the worker already has that status, or if the
// transition is invalid; for example, a Terminating worker can only become Terminated.
func (w *Worker) Set(s Status) {
	if w == nil || !w.set(s) {
		return
	}
	w.registry.logger.Debug("worker status changed", "worker", w.label(), "status", s)
}

func (w *Worker) set(s Status) bool {
	w.registry.mu.Lock()
	defer w.registry.mu.Unlock()
	if !w.status.mayBecome(s) {
		return false
	}
	w.status = s
	w.registry.recordChange(w)
	return true
}

// label names the worker in the log of the daemon.
func (w *Worker) label() string {
	if w.sub != "" {
		return w.name + "/" + w.sub
	}
	return w.name
}

// Beat records a heartbeat. The worker's loop calls it on each iteration.
func (w *Worker) Beat() {
	if w != nil {
		w.beat.Store(int64(time.Since(w.registry.createdAt)) + 1)
	}
}

// LastBeat returns the time of the last heartbeat, with a monotonic clock reading, or zero if there was none.
func (w *Worker) LastBeat() time.Time {
	if w == nil {
		return time.Time{}
	}
	beat := w.beat.Load()
	if beat == 0 {
		return time.Time{}
	}
	return w.registry.createdAt.Add(time.Duration(beat - 1))
}
