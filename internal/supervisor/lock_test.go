package supervisor

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
)

// allocsUnderLock returns the number of allocations that f makes while it holds mu. Nothing else may use mu meanwhile.
func (w *replicaWorld) allocsUnderLock(f func()) (allocs uint64) {
	synctest.Wait()
	defer func(mu lock) { w.mu = mu }(w.mu)
	// Without a buffer, Lock waits until this goroutine receives, and Unlock waits until it sends.
	w.mu = make(lock)
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	for {
		var before, after runtime.MemStats
		synctest.Wait()
		runtime.ReadMemStats(&before)
		select {
		case <-done:
			return allocs
		case <-w.mu:
		}
		synctest.Wait()
		runtime.ReadMemStats(&after)
		allocs += after.Mallocs - before.Mallocs
		w.mu <- struct{}{}
	}
}

func TestReplicaSpecsAreBuiltOutsideTheLock(t *testing.T) {
	const replicas = 200
	programs := func(command string) string {
		return grouped(fmt.Sprint("web ", command, ";replicas=", replicas)) +
			section("w", "run", "autostart=false", "process_name=w%(process_num)d")
	}
	withReplicas(t, programs("run"), nil, func(t *testing.T, w *replicaWorld) {
		for i := range replicas {
			w.must(w.AddReplica(t.Context(), ns("g:web"), i, 0))
		}
		w.write(t, programs("run 2"))
		for _, request := range []struct {
			name string
			run  func() error
		}{
			{name: "reread", run: func() error { _, err := w.Reread(); return err }},
			{name: "plan", run: func() error { _, err := w.Plan(w.Loaded()); return err }},
			{name: "numprocs", run: func() error { _, _, err := w.SetNumprocs(t.Context(), "w", 1); return err }},
		} {
			var err error
			allocs := w.allocsUnderLock(func() { err = request.run() })
			w.must(err)
			// One spec takes dozens of allocations.
			if allocs > 2*replicas {
				t.Errorf("%s made %d allocations under the lock, want at most %d", request.name, allocs, 2*replicas)
			}
		}
	})
}

func TestNumprocsKeepsAConfigurationThatWasReadMeanwhile(t *testing.T) {
	programs := section("w", "run", "autostart=false", "process_name=w%(process_num)d")
	withReplicas(t, programs, nil, func(t *testing.T, w *replicaWorld) {
		w.write(t, programs+section("new", "run"))
		// The lock serves its waiters in order, so the reread takes effect after SetNumprocs has begun.
		w.mu.Lock()
		results := make(chan error, 2)
		go func() { results <- w.Stage() }()
		synctest.Wait()
		go func() {
			_, _, err := w.SetNumprocs(t.Context(), "w", 2)
			results <- err
		}()
		synctest.Wait()
		w.mu.Unlock()
		w.must(<-results)
		w.must(<-results)
		expectText(t, "states", w.states(), "w:w0 STOPPED, w:w1 STOPPED")
		expect(t, "added groups", w.Changes(w.Loaded()).Added, []string{"new"})
	})
}
