package clustertest

import (
	"iter"
	"time"
)

// A routine is sequential code that waits in simulated time, as a goroutine of the daemon does in real time.
type routine struct {
	w          *World
	resume     func() (func() bool, bool)
	stop       func()
	yield      func(func() bool) bool
	isRunnable func() bool // nil once the routine has ended
}

// routineKilled is the panic that unwinds a routine which is killed while it waits.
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

// poll lets the routine continue if its wait is over, and reports whether it did. The routine may be nil.
func (r *routine) poll() bool {
	if r == nil || r.isRunnable == nil || !r.isRunnable() {
		return false
	}
	r.isRunnable, _ = r.resume()
	return true
}

// kill ends the routine where it waits. The routine may be nil.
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
