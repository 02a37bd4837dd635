package child

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// worker is a mailbox owner that records the calls it receives.
type worker struct {
	done           []string
	employed, left atomic.Int32
}

func (w *worker) handleIO()                { w.done = append(w.done, "service") }
func (w *worker) finishCopy()              {}
func (w *worker) collectBatch()            {}
func (w *worker) recoverPanic(any, func()) {}
func (w *worker) shutdown()                { w.done = append(w.done, "shut") }

func (w *worker) goAsync(f func()) {
	w.employed.Add(1)
	go func() {
		f()
		w.left.Add(1)
	}()
}

// at runs a scenario with a mailbox that is ready for jobs.
func at(t *testing.T, story func(t *testing.T, w *worker, box *mailbox)) {
	synctest.Test(t, func(t *testing.T) {
		w := &worker{}
		box := &mailbox{owner: w, done: make(chan struct{}), busy: true}
		box.release()
		story(t, w, box)
		box.close()
		<-box.done
		if last := len(w.done) - 1; w.done[last] != "shut" || slices.Contains(w.done[:last], "shut") {
			t.Errorf("at the end: %q", w.done)
		}
	})
}

// hold runs a job that lasts until the returned function is called.
func hold(box *mailbox) (release func()) {
	held, gate := make(chan struct{}), make(chan struct{})
	go box.do(context.Background(), func() error { close(held); <-gate; return nil })
	<-held
	return func() { close(gate) }
}

func TestJobsAreRunInOrder(t *testing.T) {
	at(t, func(t *testing.T, w *worker, box *mailbox) {
		release := hold(box)
		for _, name := range []string{"a", "b", "c"} {
			go func() {
				if err := box.do(t.Context(), func() error {
					w.done = append(w.done, name)
					return errors.New(name)
				}); err.Error() != name {
					t.Errorf("%s is answered with %v", name, err)
				}
			}()
			synctest.Wait()
		}
		box.wake()
		box.wake()
		release()
		synctest.Wait()
		if want := []string{"a", "b", "c", "service"}; !slices.Equal(w.done, want) {
			t.Errorf("done: %q, wanted %q", w.done, want)
		}
	})
}

// A caller runs its job itself if the mailbox is idle, and no worker goroutine remains afterwards.
func TestJobsAreRunAtOnce(t *testing.T) {
	at(t, func(t *testing.T, w *worker, box *mailbox) {
		for range 1000 {
			if err := box.do(t.Context(), func() error { return ErrNoStdin }); !errors.Is(err, ErrNoStdin) {
				t.Error(err)
			}
		}
		if w.employed.Load() != 0 {
			t.Errorf("%d were employed", w.employed.Load())
		}
		box.wake()
		synctest.Wait()
		if w.employed.Load() != 1 || w.left.Load() != 1 {
			t.Errorf("%d were employed for what has happened, %d have gone", w.employed.Load(), w.left.Load())
		}
	})
}

func TestJobsThatNobodyWaitsForAreNotRun(t *testing.T) {
	at(t, func(t *testing.T, w *worker, box *mailbox) {
		ctx, cancel := context.WithCancel(t.Context())
		nothing := func() error { t.Error("done for nobody"); return nil }
		release := hold(box)
		result := make(chan error)
		go func() { result <- box.do(ctx, nothing) }()
		synctest.Wait()
		cancel()
		if err := <-result; !errors.Is(err, context.Canceled) {
			t.Errorf("while it waits: %v", err)
		}
		release()
		synctest.Wait()
		if err := box.do(ctx, nothing); !errors.Is(err, context.Canceled) {
			t.Errorf("when it could be done at once: %v", err)
		}
	})
}

// TestPatience checks that callers wait for a hanging job only until the busy timeout, and fail at once after
// that.
func TestPatience(t *testing.T) {
	at(t, func(t *testing.T, w *worker, box *mailbox) {
		nothing := func() error { t.Error("done for nobody"); return nil }
		ctx := WithBusyTimeout(t.Context(), 5*time.Second)
		release := hold(box)
		time.Sleep(time.Second)
		for _, timeout := range []time.Duration{4 * time.Second, 0, 0} {
			begin := time.Now()
			if err := box.do(ctx, nothing); !errors.Is(err, ErrUnresponsive) || time.Since(begin) != timeout {
				t.Errorf("after %v, not %v: %v", time.Since(begin), timeout, err)
			}
		}
		release()
		synctest.Wait()
		if err := box.do(ctx, func() error { return ErrNoStdin }); !errors.Is(err, ErrNoStdin) {
			t.Errorf("when it answers again: %v", err)
		}
		for range 100 {
			time.Sleep(time.Minute)
			box.wake()
			if err := box.do(ctx, func() error { return nil }); err != nil {
				t.Fatalf("when it is about to do something: %v", err)
			}
		}
	})
}

func TestJobsAfterTheEnd(t *testing.T) {
	at(t, func(t *testing.T, w *worker, box *mailbox) {
		release := hold(box)
		result := make(chan error)
		nothing := func() error { t.Error("done after the end"); return nil }
		go func() { result <- box.do(t.Context(), nothing) }()
		synctest.Wait()
		box.close()
		box.close()
		if err := <-result; !errors.Is(err, ErrClosed) {
			t.Errorf("what waits: %v", err)
		}
		box.wake()
		if len(w.done) > 0 {
			t.Errorf("done amid a job: %q", w.done)
		}
		release()
		<-box.done
		box.wake()
		if err := box.do(t.Context(), nothing); !errors.Is(err, ErrClosed) {
			t.Errorf("what comes later: %v", err)
		}
		synctest.Wait()
		if want := []string{"shut"}; !slices.Equal(w.done, want) {
			t.Errorf("done: %q, wanted %q", w.done, want)
		}
	})
}

// A panic in a job must not leave the mailbox busy, even if the caller recovers from it as net/http does.
func TestJobThatPanics(t *testing.T) {
	at(t, func(t *testing.T, w *worker, box *mailbox) {
		func() {
			defer func() { recover() }()
			box.do(t.Context(), func() error { panic("amid a job") })
		}()
		if err := box.do(t.Context(), func() error { return nil }); err != nil {
			t.Error(err)
		}
	})
}

// The pool runs all functions concurrently. Some goroutines then stay idle for later work and exit with the
// System.
func TestWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		quit := make(chan struct{})
		c := &workers{work: make(chan func()), quit: quit}
		rest := func(when string, want int32) {
			t.Helper()
			synctest.Wait()
			if n := c.idle.Load(); n != want {
				t.Errorf("%s: %d goroutines rest, wanted %d", when, n, want)
			}
		}
		const many = 3 * maxIdleWorkers
		var met sync.WaitGroup
		met.Add(many)
		for range many {
			c.do(func() { met.Done(); met.Wait() })
		}
		rest("after much work at once", maxIdleWorkers)
		gate := make(chan struct{})
		c.do(func() { <-gate })
		rest("while one works", maxIdleWorkers-1)
		close(gate)
		rest("after that", maxIdleWorkers)
		time.Sleep(workerIdleTimeout)
		if synctest.Wait(); c.idle.Load() > minIdleWorkers {
			t.Errorf("%d goroutines rest for long", c.idle.Load())
		}
		close(quit)
		rest("at the end", 0)
		done := false
		c.do(func() { done = true })
		rest("after the end", 0)
		if !done {
			t.Error("work is left undone")
		}
	})
}
