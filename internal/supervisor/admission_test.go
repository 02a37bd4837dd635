package supervisor

import (
	"errors"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/intent/carrier"
)

// TestStopOvertakesCommand begins a command, and stops a program and a job before the calls of that command arrive.
func TestStopOvertakesCommand(t *testing.T) {
	for _, kind := range []string{"start", "restart", "restart from another node"} {
		t.Run(kind, func(t *testing.T) {
			groups := []config.Group{program("a", "run"), program("b", "run"), job("report", "exit 0 1", "@every 1h")}
			inWorld(t, groups, func(t *testing.T, w *world) {
				ctx := t.Context()
				w.Start()
				time.Sleep(2 * time.Second)
				_ = w.StopProcess(ctx, byName, ns("b"), true) // The command overrides this earlier stop.
				cmd := carrier.Stamped(intent.Command{IsRestart: kind != "start"})
				want := map[bool]error{false: errStartCanceled, true: errRestartCanceled}[cmd.IsRestart]
				if kind == "restart" {
					var done func()
					cmd, done = ForRestart(ctx, cmd)
					defer done()
				}
				time.Sleep(time.Second)
				_ = w.StopProcess(ctx, byName, ns("a"), true)
				_ = w.StopProcess(ctx, byName, ns("report"), true)
				if cmd.IsRestart {
					_ = w.StopProcess(ctx, cmd, ns("a"), true)
					_, _ = w.StopAll(ctx, cmd, true)
				}
				if err := w.StartProcess(ctx, cmd, ns("a"), true); !errors.Is(err, want) {
					t.Errorf("the start returned %v, want %v", err, want)
				}
				_, _ = w.StartAll(ctx, cmd, true)
				expectText(t, "states", w.states(), "a STOPPED, b RUNNING, report STOPPED")
				for _, name := range []string{"a", "report"} {
					if book := w.Book(ns(name)); !book.IsStoppedEverywhere() {
						t.Errorf("the stop is forgotten: %+v", book)
					}
				}
				if err := w.StartProcess(ctx, carrier.Stamped(byName), ns("a"), true); err != nil {
					t.Errorf("a later start: %v", err)
				}
			})
		})
	}
}
