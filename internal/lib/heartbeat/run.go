package heartbeat

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// The delay before a worker is restarted after a panic doubles from firstPause to lastPause. It resets to
// firstPause if the worker ran for longer than lastPause.
const firstPause, lastPause = time.Second, 30 * time.Second

// Run calls work on behalf of workers that need no initialization. The workers are marked Started and
// Initialized before the call, Terminating when ctx is canceled, and Terminated when work returns. A panic
// propagates to the caller.
func Run(ctx context.Context, work func(context.Context), workers ...*Worker) {
	end := markStarted(ctx, workers...)
	setAll(workers, Initialized)
	work(ctx)
	end()
}

// Supervise calls work and restarts it after a panic, until ctx is canceled. Use it only for work that is safe
// to restart. The worker is marked Started before each call, Terminating when ctx is canceled, and Terminated
// afterwards; work itself must set Initialized.
//
// On a nil Worker, Supervise calls work once, and a panic propagates to the caller.
func (w *Worker) Supervise(ctx context.Context, work func(context.Context)) {
	if w == nil {
		work(ctx)
		return
	}
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		startedAt := time.Now()
		if !w.runAndRecover(ctx, work) {
			return
		}
		if time.Since(startedAt) > lastPause {
			pause = firstPause
		}
		if !wakeup.Sleep(ctx, pause) {
			return
		}
		w.Set(Added)
	}
}

// runAndRecover calls work once. It logs a panic and reports whether one occurred.
func (w *Worker) runAndRecover(ctx context.Context, work func(context.Context)) (panicked bool) {
	end := markStarted(ctx, w)
	defer end()
	defer func() {
		if v := recover(); v != nil {
			panicked = true
			w.registry.logger.Error("worker has panicked", "worker", w.label(), "panic", fmt.Sprint(v), "stack",
				string(debug.Stack()))
		}
	}()
	work(ctx)
	return false
}

// markStarted marks the workers Started, and Terminating when ctx is canceled. The returned function marks them
// Terminated.
func markStarted(ctx context.Context, workers ...*Worker) (end func()) {
	setAll(workers, Started)
	notified := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(notified)
		setAll(workers, Terminating)
	})
	return func() {
		if !stop() {
			<-notified
		} else if ctx.Err() != nil { // The work returned before the AfterFunc callback started.
			setAll(workers, Terminating)
		}
		setAll(workers, Terminated)
	}
}

func setAll(workers []*Worker, s Status) {
	for _, w := range workers {
		w.Set(s)
	}
}
