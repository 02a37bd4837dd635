package supervisor

import (
	"context"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// TestStopsOfAll plays commands for a job, and checks what the daemon and its successor report.
func TestStopsOfAll(t *testing.T) {
	type command func(context.Context, *world) error
	stopAll := func(ctx context.Context, w *world) error { _, err := w.StopAll(ctx, true); return err }
	startAll := func(ctx context.Context, w *world) error { _, err := w.StartAll(ctx, true); return err }
	stopByName := func(ctx context.Context, w *world) error { return w.StopProcess(ctx, ns("report"), true) }
	for _, c := range []struct {
		name          string
		before, after []command // The daemon restarts between these commands.
		restoresState bool
		stopped, want string // These are StoppedByAll before the restart, and ForgottenStops at the end.
	}{
		{name: "stop all", before: []command{stopAll}, stopped: "[report]", want: "[report]"},
		{name: "twice", before: []command{stopAll}, after: []command{stopAll}, stopped: "[report]", want: "[report]"},
		{name: "restore_state", before: []command{stopAll}, restoresState: true, stopped: "[report]", want: "[]"},
		{name: "named first", before: []command{stopByName, stopAll}, stopped: "[]", want: "[]"},
		{name: "named later", before: []command{stopAll}, after: []command{stopByName}, stopped: "[report]", want: "[]"},
		{name: "a new stop", before: []command{stopAll}, after: []command{startAll, stopAll}, stopped: "[report]", want: "[]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			memory, desired := &jobKeeper{}, &keeper{}
			deps := func(d *Deps) {
				d.Jobs = memory
				if c.restoresState {
					d.Desired = desired
				}
			}
			play := func(t *testing.T, w *world, commands []command) {
				w.Start()
				for _, do := range commands {
					if err := do(t.Context(), w); isRejected(err) {
						t.Fatal(err)
					}
				}
			}
			cfg := &config.Config{Groups: []config.Group{job("report", "exit 0 1", "@every 1h"), program("web", "run")}}
			inWorldOf(t, cfg, deps, func(t *testing.T, w *world) {
				play(t, w, c.before)
				expectText(t, "stopped", fmt.Sprint(w.StoppedByAll()), c.stopped)
				expectText(t, "forgotten before the restart", fmt.Sprint(w.ForgottenStops()), "[]")
			})
			inWorldOf(t, cfg, deps, func(t *testing.T, w *world) {
				play(t, w, c.after)
				expectText(t, "forgotten", fmt.Sprint(w.ForgottenStops()), c.want)
			})
		})
	}
}
