package supervisor

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// TestUpgradeAmidStarts begins an upgrade after the first of several processes has started. The new binary must
// start the other processes and their schedules.
func TestUpgradeAmidStarts(t *testing.T) {
	const idle = "[group:idle]\nprograms=i\n"
	many := func(options ...string) string {
		return section("i", "run") + idle + "[group:g]\nprograms=p,job\n" +
			section("p", "run", append(options, "startsecs=0", "numprocs=3", "process_name=%(process_num)s")...) +
			section("job", "exit 0 1", "schedule=@every 10s", "startsecs=0", "autostart=false")
	}
	result := func(_ []Result, err error) error { return err }
	all := "g:0 RUNNING, g:1 RUNNING, g:2 RUNNING, g:job EXITED, idle:i RUNNING"
	for _, c := range []struct {
		name, before, after string
		change              func(context.Context, *world) error
		want                string
	}{
		{"a new group", section("i", "run") + idle, many(),
			func(ctx context.Context, w *world) error { return w.AddGroup(ctx, "g") }, all},
		{"a changed group", many("priority=5"), many(), func(ctx context.Context, w *world) error {
			return w.UpdateGroup(ctx, "g", func() {})
		}, all},
		{"more processes", many(), "", func(ctx context.Context, w *world) error {
			_, _, err := w.SetNumprocs(ctx, "p", 6)
			return err
		}, strings.Replace(all, "g:job", "g:3 RUNNING, g:4 RUNNING, g:5 RUNNING, g:job", 1)},
		{"a group is started", many("autostart=false"), "", func(ctx context.Context, w *world) error {
			return result(w.StartGroup(ctx, byName, "g", false))
		}, all},
		{"all are started", many("autostart=false"), "",
			func(ctx context.Context, w *world) error { return result(w.StartAll(ctx, byName, false)) }, all},
		{"a program is enabled", many(), "", func(ctx context.Context, w *world) error {
			if err := w.SetDisabled(ctx, "p", true); err != nil {
				return err
			}
			if _, err := w.StopGroup(ctx, byName, "g", true); err != nil {
				return err
			}
			w.spawner.spawned = w.DeferStarts
			return w.SetDisabled(ctx, "p", false)
		}, strings.Replace(all, "g:job EXITED", "g:job STOPPED", 1)},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorldOfFile(t, c.before, func(t *testing.T, w *world, configure func(string)) {
				w.Start()
				if c.after != "" {
					configure(c.after)
				}
				if _, err := w.Reread(); err != nil {
					t.Fatal(err)
				}
				if c.name != "a program is enabled" {
					w.spawner.spawned = w.DeferStarts
				}
				if err := c.change(caller.With(t.Context(), caller.Caller{User: "alice"}), w); err != nil {
					t.Fatal(err)
				}
				w.spawner.spawned = nil
				if states := w.states(); !strings.Contains(states, "STOPPED") {
					t.Fatalf("all run before the upgrade: %s", states)
				}
				w.upgrade(func() {})
				w.Start()
				time.Sleep(15 * time.Second)
				expectText(t, "states", w.states(), c.want)
			})
		})
	}
}

// TestUpgradeAmidRestart upgrades while processes are stopping for a restart. A process that a user stops in
// the meantime must stay down.
func TestUpgradeAmidRestart(t *testing.T) {
	programs := section("a", "linger 5") + section("b", "linger 1") + section("c", "linger 5") + section("d", "run")
	inWorldOfFile(t, programs, func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		restart, done := ForRestart(t.Context(), byName)
		for _, name := range []string{"a", "b", "c"} {
			if err := w.StopProcess(t.Context(), restart, ns(name), false); err != nil {
				t.Fatal(err)
			}
		}
		_ = w.StopProcess(t.Context(), byName, ns("c"), false) // Process c is already stopping for the restart.
		if err := w.StopProcess(t.Context(), byName, ns("d"), true); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		w.DeferStarts()
		w.upgrade(func() {})
		done()
		w.Start()
		synctest.Wait()
		expectText(t, "states", w.states(), "a STOPPING, b STARTING, c STOPPING, d STOPPED")
		time.Sleep(5 * time.Second)
		expectText(t, "states", w.states(), "a RUNNING, b RUNNING, c STOPPED, d STOPPED")
	})
}

// TestUpgradeAmidOverlappingRestarts restarts a process that an earlier restart has already stopped. The new
// binary must start that process, but not a process that a user had stopped.
func TestUpgradeAmidOverlappingRestarts(t *testing.T) {
	inWorldOfFile(t, section("a", "run")+section("b", "run"), func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		first, finishFirst := ForRestart(t.Context(), byName)
		second, finishSecond := ForRestart(t.Context(), byName)
		defer finishSecond()
		if err := errors.Join(w.StopProcess(t.Context(), first, ns("a"), true),
			w.StopProcess(t.Context(), byName, ns("b"), true)); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a", "b"} {
			if err := w.StopProcess(t.Context(), second, ns(name), true); !errors.Is(err, process.ErrNotRunning) {
				t.Fatalf("second stop of %s: got %v, want %v", name, err, process.ErrNotRunning)
			}
		}
		finishFirst()
		w.DeferStarts()
		w.upgrade(func() {})
		w.Start()
		time.Sleep(2 * time.Second)
		expectText(t, "states", w.states(), "a RUNNING, b STOPPED")
	})
}

// TestRestartTakesOverAutostart stops a process for a restart before its autostart. The process must stay down
// until the new binary starts it.
func TestRestartTakesOverAutostart(t *testing.T) {
	inWorldOfFile(t, section("a", "run")+section("b", "run"), func(t *testing.T, w *world, _ func(string)) {
		restart, done := ForRestart(t.Context(), byName)
		defer done()
		// The error says that b does not run.
		w.spawner.spawned = func() { _ = w.StopProcess(t.Context(), restart, ns("b"), false) }
		w.Start()
		time.Sleep(2 * time.Second)
		expectText(t, "states before the upgrade", w.states(), "a RUNNING, b STOPPED")
		w.spawner.spawned = nil
		w.DeferStarts()
		w.upgrade(func() {})
		w.Start()
		time.Sleep(2 * time.Second)
		expectText(t, "states", w.states(), "a RUNNING, b RUNNING")
	})
}

// TestUpgradeAmidRestartOfJob restarts a job whose schedule was stopped. The start by the new binary must
// resume the schedule, like any start by a user.
func TestUpgradeAmidRestartOfJob(t *testing.T) {
	programs := section("job", "linger 5", "schedule=@every 1h", "startsecs=0") +
		section("user", "run", "depends_on=job", "autostart=false")
	inWorldOfFile(t, programs, func(t *testing.T, w *world, _ func(string)) {
		memory := &jobKeeper{}
		w.deps.Jobs, w.jobs.store = memory, memory
		w.Start()
		if err := errors.Join(w.StopProcess(t.Context(), byName, ns("job"), true),
			w.StartProcess(t.Context(), byName, ns("user"), true)); err != nil {
			t.Fatal(err)
		}
		restart, done := ForRestart(t.Context(), byName)
		if err := w.StopProcess(t.Context(), restart, ns("job"), false); err != nil {
			t.Fatal(err)
		}
		w.DeferStarts()
		w.upgrade(func() {})
		done()
		w.Start()
		time.Sleep(6 * time.Second)
		if info := w.Processes()[0].Info; info.State != process.Running || info.NextRun.IsZero() {
			t.Errorf("%s is %s, and runs next at %v", info.Name, info.State, info.NextRun)
		}
	})
}
