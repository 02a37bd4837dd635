package supervisor

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
)

// TestStopDuringUpdate checks that the latest request decides whether an updated process runs.
func TestStopDuringUpdate(t *testing.T) {
	update := func(ctx context.Context, w *world) error { return w.UpdateGroup(ctx, "g", func() {}) }
	roll := func(ctx context.Context, w *world) error {
		_, err := w.RollGroup(ctx, ctx, "g")
		return err
	}
	// The results of these requests are ignored, because a process that is already stopping is "not running".
	stopAll := func(ctx context.Context, w *world) { _, _ = w.StopAll(ctx, byName, false) }
	stopA := func(ctx context.Context, w *world) { _ = w.StopProcess(ctx, byName, ns("g:a"), false) }
	stopAndStartA := func(ctx context.Context, w *world) {
		stopA(ctx, w)
		_ = w.StartProcess(ctx, byName, ns("g:a"), false)
	}
	one, both := grouped("a run", "b linger 3"), grouped("a run", "b run")
	for _, c := range []struct {
		name, config, want string
		update             func(context.Context, *world) error
		before, during     func(context.Context, *world)
	}{
		{name: "whole group", config: both, update: update, during: stopAll, want: "g:a STOPPED, g:b STOPPED"},
		{name: "part of a group", config: one, update: update, during: stopAll, want: "g:a STOPPED, g:b STOPPED"},
		{name: "one process", config: both, update: update, during: stopA, want: "g:a STOPPED, g:b RUNNING"},
		{name: "rolling", config: both, update: roll, during: stopAll, want: "g:a STOPPED, g:b STOPPED"},
		{name: "earlier stop", config: both, update: update, before: stopAll, want: "g:a RUNNING, g:b RUNNING"},
		{name: "repeated stop", config: both, update: update, before: stopAll, during: stopA,
			want: "g:a STOPPED, g:b RUNNING"},
		{name: "later start", config: both, update: update, during: stopAndStartA, want: "g:a RUNNING, g:b RUNNING"},
		{name: "job", config: grouped("a run;schedule=* * * * *", "b run"), update: update, during: stopA,
			want: "g:a STOPPED, g:b RUNNING"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorldOfFile(t, grouped("a linger 3", "b linger 3"), func(t *testing.T, w *world, configure func(string)) {
				w.desired = loadDesired(&keeper{})
				w.Start()
				time.Sleep(2 * time.Second)
				configure(c.config)
				if c.before != nil {
					c.before(t.Context(), w)
				}
				if c.during != nil {
					time.AfterFunc(time.Second, func() { c.during(t.Context(), w) })
				}
				_, err := w.Reread()
				err = errors.Join(err, c.update(t.Context(), w))
				if err != nil {
					t.Error(err)
				}
				time.Sleep(2 * time.Minute)
				expectText(t, "states", w.states(), c.want)
				expect(t, "outdated processes", names(w.Stale()), nil)
				expectRestoredStates(t, w)
			})
		})
	}
}

// TestStopDuringRestart checks that a stop cancels the start of a restart, for that process only.
func TestStopDuringRestart(t *testing.T) {
	for name, restart := range map[string]func(context.Context, intent.Command, *world) error{
		"list": func(ctx context.Context, cmd intent.Command, w *world) error {
			return errors.Join(w.StopList(ctx, cmd, w.Processes()), w.StartList(ctx, cmd, w.Processes()))
		},
		"all": func(ctx context.Context, cmd intent.Command, w *world) error {
			_, stopErr := w.StopAll(ctx, cmd, true)
			results, startErr := w.StartAll(ctx, cmd, true)
			return errors.Join(stopErr, startErr, results[0].Err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			programs := grouped("a linger 3", "b linger 3", "c run")
			inWorldOfFile(t, programs, func(t *testing.T, w *world, _ func(string)) {
				w.desired = loadDesired(&keeper{})
				w.Start()
				err := w.StopProcess(t.Context(), byName, ns("g:c"), true) // The restart overrides this earlier stop.
				if err != nil {
					t.Error(err)
				}
				time.AfterFunc(time.Second, func() { _ = w.StopProcess(t.Context(), byName, ns("g:a"), false) })
				cmd, done := ForRestart(t.Context(), byGroup)
				defer done()
				err = restart(t.Context(), cmd, w)
				if !errors.Is(err, ErrAbnormalTermination) {
					t.Errorf("the restart returned %v, want %v", err, ErrAbnormalTermination)
				}
				expectText(t, "states", w.states(), "g:a STOPPED, g:b RUNNING, g:c RUNNING")
				expectRestoredStates(t, w)
			})
		})
	}
}

// expectRestoredStates checks that a restarted daemon would start exactly the processes that are running.
func expectRestoredStates(t *testing.T, w *world) {
	t.Helper()
	var running []string
	for _, p := range w.Processes() {
		if p.Info.State.IsRunning() {
			running = append(running, p.Info.Namespec().String())
		}
	}
	expect(t, "processes of a restarted daemon", names(w.StartupProcesses()), running)
}
