package supervisor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

const soak = 10 * time.Second

// changeTo starts the programs in before, rereads the configuration with the programs in after, and calls f.
func changeTo(t *testing.T, before, after string, f func(*testing.T, *world)) {
	t.Helper()
	inWorldOfFile(t, before, func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		configure(after)
		if _, err := w.Reread(); err != nil {
			t.Fatal(err)
		}
		w.events()
		f(t, w)
	})
}

// trial returns a Trial in which processes named "moved..." are managed, and "once" is a one-shot program.
func (w *world) trial(ctx context.Context, cfg TrialConfig) *Trial {
	cfg.Managed = func(ns process.Namespec) bool { return strings.HasPrefix(ns.Process, "moved") }
	cfg.Sequenced = cfg.Managed
	cfg.OneShot = func(ns process.Namespec) bool { return ns.Process == "once" }
	trial := w.NewTrial(ctx, cfg)
	w.t.Cleanup(trial.Close)
	return trial
}

func allGroups(string) bool { return true }

func TestTrial(t *testing.T) {
	const fails, off = " exit 1 0;startretries=0", ";autostart=false"
	running := grouped("a run", "b run")
	for name, tt := range map[string]struct {
		before, after string
		ran           []string // A non-empty ran makes the trial lenient.
		err, states   string
		took          time.Duration
	}{
		"one after the other": {running, grouped("a run 2", "b run 2"), nil, "<nil>", "g:a RUNNING, g:b RUNNING",
			2*time.Second + soak},
		"new ones together": {"", running, nil, "<nil>", "g:a RUNNING, g:b RUNNING", time.Second + soak},
		"removed":           {running, grouped("a run"), nil, "<nil>", "g:a RUNNING", 0},
		"start fails": {running, grouped("a"+fails, "b"+fails), nil, "g:a is FATAL", "g:a FATAL, g:b RUNNING",
			0},
		"ends in the soak": {running, grouped("a exit 1 5;autorestart=false", "b run"), nil, "g:a is EXITED",
			"g:a EXITED, g:b RUNNING", 5 * time.Second},
		"ends with status 0": {running, grouped("a exit 0 5", "b run"), nil, "g:a is EXITED",
			"g:a EXITED, g:b RUNNING", 5 * time.Second},
		"ends as expected": {grouped("once run"), grouped("once exit 0 5"), nil, "<nil>", "g:once EXITED",
			time.Second + soak},
		"had failed before": {grouped("a"+fails, "b run"), grouped("a"+fails+";umask=0", "b run 2"), nil, "<nil>",
			"g:a FATAL, g:b RUNNING", time.Second + soak},
		"no autostart": {"", grouped("a" + fails + off), nil, "<nil>", "g:a STOPPED", 0},
		"lenient goes on": {running, grouped("a"+fails, "b run 2"), []string{"g:a", "g:b"}, "g:a is FATAL",
			"g:a FATAL, g:b RUNNING", time.Second + soak},
		"starts what ran": {grouped("a run"+off, "b run"+off, "moved run"+off),
			grouped("a run 2"+off, "b run 2"+off, "moved run 2"+off), []string{"g:a", "g:moved"},
			"<nil>", "g:a RUNNING, g:b STOPPED, g:moved STOPPED", time.Second + soak},
	} {
		t.Run(name, func(t *testing.T) {
			changeTo(t, tt.before, tt.after, func(t *testing.T, w *world) {
				cfg, begun := TrialConfig{Lenient: tt.ran != nil, Ran: map[process.Namespec]bool{}}, time.Now()
				for _, name := range tt.ran {
					cfg.Ran[ns(name)] = true
				}
				trial := w.trial(t.Context(), cfg)
				trial.Update(allGroups)
				// A process without retries passes through BACKOFF before it becomes FATAL.
				expectText(t, "error", strings.Replace(fmt.Sprint(trial.Soak(t.Context(), soak)), "BACKOFF", "FATAL",
					1), tt.err)
				expectText(t, "duration", time.Since(begun).Round(time.Second).String(), tt.took.String())
				expectText(t, "states", w.states(), tt.states)
			})
		})
	}
}

// TestTrialIsCancelled checks that a trial that is canceled while it waits for a lock stops no process.
func TestTrialIsCancelled(t *testing.T) {
	changeTo(t, section("a", "run")+section("b", "run"), section("a", "run 2")+section("b", "run 2"),
		func(t *testing.T, w *world) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var locked []string
			trial := w.trial(ctx, TrialConfig{WaitUnlocked: func(ctx context.Context, group string) {
				locked = append(locked, group)
				<-ctx.Done()
			}})
			trial.Update(func(group string) bool { return group == "b" })
			if err := trial.Soak(t.Context(), soak); err == nil || !slices.Equal(locked, []string{"b"}) {
				t.Errorf("%v after the locks of %q", err, locked)
			}
			expect(t, "events", w.events(), nil)
		})
}

func TestRollPassesFailed(t *testing.T) {
	changeTo(t, grouped("a exit 1 0;startretries=0", "b run"), grouped("a exit 2 0;startretries=0", "b run 2"),
		func(t *testing.T, w *world) {
			got, err := w.RollGroup(t.Context(), t.Context(), "g")
			if err != nil || !slices.Equal(got, []Result{{Group: "g", Name: "b"}}) {
				t.Errorf("%+v, %v", got, err)
			}
			expect(t, "stale", names(w.Stale()), nil)
		})
}
