package appdata

import (
	"sync"
	"time"
)

// never is the delay that a step returns if it needs to run again only after an event.
const never time.Duration = 1<<63 - 1

// A worker calls its step after each call of wake, and after the delay that the step has returned. It runs one step at a
// time, and has no goroutine in between.
type worker struct {
	step func(isWoken bool) time.Duration

	mu                 sync.Mutex
	isRunning, isWoken bool
	timer              *time.Timer
}

// wake makes the worker begin another step as soon as it can. It never blocks.
func (w *worker) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isWoken = true
	if !w.isRunning && (w.timer == nil || w.timer.Stop()) { // A timer that has just expired begins the step itself.
		w.timer = time.AfterFunc(0, w.run)
	}
}

func (w *worker) run() {
	w.mu.Lock()
	isWoken := w.isWoken
	w.isRunning, w.isWoken, w.timer = true, false, nil
	w.mu.Unlock()

	delay := w.step(isWoken)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.isRunning = false
	if w.isWoken {
		delay = 0
	}
	if delay != never {
		w.timer = time.AfterFunc(delay, w.run)
	}
}
