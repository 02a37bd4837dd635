package clustertest

import (
	"iter"
	"slices"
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

// routines is a group of routines that run side by side.
type routines []*routine

// start adds a routine, and forgets those that have ended. A routine of the group may call it.
func (g *routines) start(w *World, body func(*routine)) {
	running := slices.DeleteFunc(slices.Clone(*g), func(r *routine) bool { return r.isRunnable == nil })
	*g = append(running, newRoutine(w, body))
}

// poll resumes the first routine whose wait is over, and reports whether there was one.
func (g routines) poll() bool { return slices.ContainsFunc(g, (*routine).poll) }

func (g routines) kill() {
	for _, r := range g {
		r.kill()
	}
}
