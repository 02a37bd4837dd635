package supervisor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// TestShutdownWithFrozenDisk checks that a shutdown stops a process whose actor hangs on a disk, without
// waiting for the disk, and that an upgrade is rejected.
func TestShutdownWithFrozenDisk(t *testing.T) {
	groups := []config.Group{program("stuck", "run"), program("deaf", "stubborn"), program("well", "run")}
	var disk chan struct{}
	inWorldOf(t, &config.Config{Groups: groups}, func(d *Deps) {
		disk = make(chan struct{})
		tell := d.Notify
		d.Notify = func(ev event.Event) {
			if tell(ev); ev.Type().String() == "PROCESS_STATE_RUNNING" && ev.(event.StateChanged).Info.Name != "well" {
				<-disk
			}
		}
	}, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if err := w.CheckLogs(t.Context()); err == nil || !strings.Contains(err.Error(), "does not respond") {
			t.Errorf("an upgrade would begin: %v", err)
		}
		w.spawner.take()
		w.log.take("")
		begin := time.Now()
		if err := w.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		told := w.spawner.take()
		for _, name := range []string{"stuck", "well", "deaf"} {
			if !slices.ContainsFunc(told, func(line string) bool { return strings.HasSuffix(line, "SIGTERM "+name) }) {
				t.Errorf("%s got no signal: %q", name, told)
			}
		}
		if took := time.Since(begin); took > time.Minute {
			t.Errorf("it took %v", took)
		}
		if lines := w.log.take("stuck does not respond"); len(lines) != 1 {
			t.Errorf("told %q", lines)
		}
		close(disk)
	})
}

// TestChangesBesideAHungProcess checks that an unresponsive actor blocks neither changes to other processes nor
// the shutdown.
func TestChangesBesideAHungProcess(t *testing.T) {
	disk, frozen := make(chan struct{}), false
	inWorldOf(t, &config.Config{Groups: []config.Group{program("stuck", "run")}}, func(d *Deps) {
		disk = make(chan struct{})
		tell := d.Notify
		d.Notify = func(ev event.Event) {
			if tell(ev); frozen && ev.Type().String() == "PROCESS_STATE_STARTING" {
				<-disk
			}
		}
	}, func(t *testing.T, w *world) {
		w.Start()
		if err := w.StopProcess(t.Context(), byName, ns("stuck"), true); err != nil {
			t.Fatal(err)
		}
		frozen = true
		go w.StartProcess(t.Context(), byName, ns("stuck"), false)
		synctest.Wait()
		for name, change := range map[string]func() error{
			"remove":  func() error { return w.RemoveGroup(t.Context(), "stuck") },
			"disable": func() error { return w.SetDisabled(t.Context(), "stuck", true) },
		} {
			done := make(chan error, 1)
			go func() { done <- change() }()
			synctest.Wait()
			begin := time.Now()
			if err := w.AddGroup(t.Context(), "stuck"); !errors.Is(err, ErrAlreadyAdded) || time.Since(begin) > 0 {
				t.Errorf("%s: another change takes %v: %v", name, time.Since(begin), err)
			}
			if err := <-done; err == nil || !strings.Contains(err.Error(), "does not respond") {
				t.Errorf("%s: %v", name, err)
			}
		}
		close(disk)
		synctest.Wait()
	})
}

// TestRequestsBesideAHungProcess checks that a request for many processes does not wait for an unresponsive
// actor, and that a request for that process alone fails.
func TestRequestsBesideAHungProcess(t *testing.T) {
	var disk chan struct{}
	inWorldOf(t, &config.Config{Groups: []config.Group{program("stuck", "run"), program("well", "run")}},
		func(d *Deps) {
			disk = make(chan struct{})
			tell := d.Notify
			d.Notify = func(ev event.Event) {
				if tell(ev); ev.Type().String() == "PROCESS_STATE_RUNNING" &&
					ev.(event.StateChanged).Info.Name == "stuck" {
					<-disk
				}
			}
		}, func(t *testing.T, w *world) {
			w.Start()
			time.Sleep(2 * time.Second)
			all := func(results []Result, err error) error {
				for _, result := range results {
					err = errors.Join(err, result.Err)
				}
				return err
			}
			w.loaded.Store(newLoadedConfig(&config.Config{Groups: []config.Group{program("stuck", "other")}}))
			begin := time.Now()
			for _, request := range []struct {
				name string
				do   func() error
			}{
				{"stop all", func() error { return all(w.StopAll(t.Context(), byName, false)) }},
				{"signal all", func() error { return all(w.SignalAll(t.Context(), syscall.SIGUSR1)) }},
				{"stop", func() error { return w.StopProcess(t.Context(), byName, ns("stuck"), true) }},
				{"start", func() error { return w.StartProcess(t.Context(), byName, ns("stuck"), true) }},
				{"clear", func() error { return w.ClearLogs(t.Context(), ns("stuck")) }},
				{"update", func() error { return w.UpdateGroup(t.Context(), "stuck", func() {}) }},
			} {
				err := request.do()
				if err == nil || !strings.Contains(err.Error(), "stuck does not respond") {
					t.Errorf("%s: %v", request.name, err)
				}
				if known := errors.Is(err, ErrAbnormalTermination); known != (request.name == "start") {
					t.Errorf("%s is told to clients of Supervisor as a start that has failed: %v", request.name, known)
				}
			}
			// The limit is doubled, because the update performs its own responsiveness check.
			if took := time.Since(begin); took > 2*actorTimeout {
				t.Errorf("they took %v", took)
			}
			expectText(t, "meanwhile", w.states(), "stuck STARTING, well STOPPED")
			close(disk)
			expectText(t, "after requests that were refused", w.states(), "stuck RUNNING, well STOPPED")
		})
}

// TestStartsBesideAHungProcess checks that a start involving an unresponsive actor is carried out when the
// actor recovers.
func TestStartsBesideAHungProcess(t *testing.T) {
	needs := func(s *process.Spec) { s.Dependencies, s.Autostart = []process.Dependency{{Name: "db"}}, false }
	groups := []config.Group{program("db", "run", manual), job("job", "exit 0 2", "@every 10s"),
		program("web", "run", needs)}
	for _, c := range []struct {
		hangs, at string
		start     func(context.Context, *world) error
		want      string
	}{
		{"db", "STOPPED", func(ctx context.Context, w *world) error {
			return w.StartProcess(ctx, byName, ns("web"), false)
		}, "db RUNNING, job STOPPED, web RUNNING"},
		{"job", "EXITED", func(ctx context.Context, w *world) error {
			_, err := w.StartAll(ctx, byName, false)
			return err
		}, "db RUNNING, job RUNNING, web RUNNING"},
	} {
		var disk chan struct{}
		inWorldOf(t, &config.Config{Groups: groups}, func(d *Deps) {
			disk = make(chan struct{})
			tell := d.Notify
			d.Notify = func(ev event.Event) {
				if change, ok := ev.(event.StateChanged); ok && change.Info.Name == c.hangs &&
					change.Info.State.String() == c.at {
					<-disk
				}
				tell(ev)
			}
		}, func(t *testing.T, w *world) {
			w.Start()
			m, _ := w.current.Load().find(ns(c.hangs))
			_ = w.StopProcess(t.Context(), byName, ns("job"), true) // From here on, the job has no schedule.
			go func() {
				if err := m.StartAsDependency(t.Context()); err == nil && c.at == "STOPPED" {
					_ = m.Stop(t.Context(), byName, false)
				}
			}()
			time.Sleep(3 * time.Second)
			if err := c.start(t.Context(), w); err != nil {
				t.Error(err)
			}
			close(disk)
			time.Sleep(11 * time.Second)
			expectText(t, c.hangs, w.states(), c.want)
		})
	}
}
