package clustertest

import (
	"iter"
	"time"
)

// A routine is a coroutine that waits in simulated time. It stands in for a goroutine of the real daemon.
type routine struct {
	w      *World
	resume func() (func() bool, bool)
	stop   func()
	yield  func(func() bool) bool
	// isRunnable reports whether the routine's wait is over. It is nil once the routine has ended.
	isRunnable func() bool
}

// routineKilled is the panic value that unwinds the stack of a routine that is killed while it waits.
type routineKilled struct{}

func newRoutine(w *World, body func(*routine)) *routine {
	r := &routine{w: w, isRunnable: func() bool { return true }}
	r.resume, r.stop = iter.Pull(func(yield func(func() bool) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (routineKilled{}) {
				panic(cause)
			}
		}()
		r.yield = yield
		body(r)
	})
	return r
}

// poll resumes the routine if its wait is over, and reports whether it did so. The receiver may be nil.
func (r *routine) poll() bool {
	if r == nil || r.isRunnable == nil || !r.isRunnable() {
		return false
	}
	r.isRunnable, _ = r.resume()
	return true
}

// kill terminates a waiting routine. The receiver may be nil.
func (r *routine) kill() {
	if r != nil {
		r.isRunnable = nil
		r.stop()
	}
}

// await waits until a condition holds.
func (r *routine) await(condition func() bool) {
	if !condition() && !r.yield(condition) {
		panic(routineKilled{})
	}
}

// awaitFor waits until a condition holds, or until the timeout has passed.
func (r *routine) awaitFor(timeout time.Duration, condition func() bool) {
	hasExpired := false
	r.w.after(timeout, func() { hasExpired = true })
	r.await(func() bool { return hasExpired || condition() })
}

func (r *routine) sleep(d time.Duration) { r.awaitFor(d, func() bool { return false }) }
