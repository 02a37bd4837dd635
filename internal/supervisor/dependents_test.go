package supervisor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

func dependingOn(needs ...process.Dependency) func(*process.Spec) {
	return func(s *process.Spec) { s.Dependencies = needs }
}

// TestRemovalIsNotUndoneByJob checks that a job does not start a dependency that an update is removing.
func TestRemovalIsNotUndoneByJob(t *testing.T) {
	report := job("report", "exit 0 0.1", "@every 2s")
	report.Specs[0].Dependencies = []process.Dependency{{Name: "db"}}
	old := groupOf("old", 999, member1("db", "run"), member1("slow", "linger 8"))
	inWorld(t, []config.Group{old, report}, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(3 * time.Second)
		w.spawner.take()
		w.loaded.Store(newLoadedConfig(&config.Config{}))
		if err := w.UpdateGroup(t.Context(), "old", func() {}); err != nil {
			t.Error(err)
		}
		calls := w.spawner.take()
		if slices.ContainsFunc(calls, func(call string) bool { return strings.HasSuffix(call, "spawn db") }) {
			t.Errorf("db was started during its removal: %q", calls)
		}
	})
}

// TestStartWithFlappingDependencies checks that a client gets an answer if the dependencies are never up together.
func TestStartWithFlappingDependencies(t *testing.T) {
	// Each dependency is RUNNING for a tenth of a second, and never at the same time as the other.
	groups := []config.Group{
		program("db", "exit 1 4.1", startSecs(4), manual),
		program("cache", "exit 1 4.1", startSecs(4), manual),
		program("web", "run", dependingOn(process.Dependency{Name: "db"}, process.Dependency{Name: "cache"}), manual),
	}
	inWorld(t, groups, func(t *testing.T, w *world) {
		w.Start()
		if err := w.StartProcess(t.Context(), byName, ns("cache"), false); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		result := make(chan error, 1)
		go func() { result <- w.StartProcess(t.Context(), byName, ns("web"), true) }()
		select {
		case err := <-result:
			if waits, ok := errors.AsType[*DependencyError](err); !ok || waits.BlockedBy != "db" {
				t.Errorf("got %v, want an error that names db", err)
			}
		case <-time.After(2 * flappingWait):
			t.Error("the start has no answer")
		}
	})
}

func TestStartWithDependencyThatIsAlwaysReplaced(t *testing.T) {
	// Each run of the job is stopped by the next one before startsecs has passed.
	replaced := func(spec *process.Spec) {
		spec.Schedule = "@every 7s"
		spec.Overlap = process.OverlapReplace
	}
	groups := []config.Group{
		program("db", "run", startSecs(10), manual, replaced),
		program("web", "run", dependingOn(process.Dependency{Name: "db"}), manual),
	}
	inWorld(t, groups, func(t *testing.T, w *world) {
		w.Start()
		ctx, cancel := context.WithTimeout(t.Context(), 5*flappingWait)
		defer cancel()
		err := w.StartProcess(ctx, byName, ns("web"), true)
		if waits, ok := errors.AsType[*DependencyError](err); !ok || waits.BlockedBy != "db" {
			t.Errorf("got %v, want an error that names db", err)
		}
	})
}

// TestRestartWithCountsAfterFailure checks that restart_with counts as a restart unless a user has caused it.
func TestRestartWithCountsAfterFailure(t *testing.T) {
	web := program("web", "run", dependingOn(process.Dependency{Name: "db", RestartWith: true}))
	inWorld(t, []config.Group{program("db", "run"), web}, func(t *testing.T, w *world) {
		expectRestarts := func(after string, err error, want int) {
			t.Helper()
			time.Sleep(5 * time.Second)
			p, _ := w.Process(ns("web"))
			if err != nil || p.Info.State != process.Running || p.Info.Restarts != want {
				t.Errorf("after %s (%v), web is %s with %d restarts, want %d", after, err, p.Info.State,
					p.Info.Restarts, want)
			}
		}
		w.Start()
		expectRestarts("the start", nil, 0)
		err := errors.Join(w.StopProcess(t.Context(), byName, ns("db"), true),
			w.StartProcess(t.Context(), byName, ns("db"), true))
		expectRestarts("a restart of db", err, 0)
		expectRestarts("a crash of db", w.SignalProcess(t.Context(), ns("db"), syscall.SIGKILL), 1)
	})
}
