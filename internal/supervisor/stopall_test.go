package supervisor

import (
	"cmp"
	"context"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

type userCommand func(context.Context, *world) error

func runStopAll(ctx context.Context, w *world) error {
	_, err := w.StopAll(ctx, byName, true)
	return err
}

func playCommands(t *testing.T, w *world, commands ...userCommand) {
	t.Helper()
	for _, do := range commands {
		if err := do(t.Context(), w); isRejected(err) {
			t.Fatal(err)
		}
	}
}

// TestStopOfAllEndsWithDaemon plays commands for a job, and checks whether the next daemon schedules it.
func TestStopOfAllEndsWithDaemon(t *testing.T) {
	stopByName := func(ctx context.Context, w *world) error { return w.StopProcess(ctx, byName, ns("report"), true) }
	stopGroup := func(ctx context.Context, w *world) error {
		_, err := w.StopGroup(ctx, byName, "report", true)
		return err
	}
	for _, c := range []struct {
		name                       string
		commands                   []userCommand
		restoresState              bool
		isPausedByAll, isScheduled bool
	}{
		{name: "stop all", commands: []userCommand{runStopAll}, isPausedByAll: true, isScheduled: true},
		{name: "twice", commands: []userCommand{runStopAll, runStopAll}, isPausedByAll: true, isScheduled: true},
		{name: "restore_state", commands: []userCommand{runStopAll}, restoresState: true, isPausedByAll: true},
		{name: "named first", commands: []userCommand{stopByName, runStopAll}},
		{name: "named later", commands: []userCommand{runStopAll, stopByName}},
		{name: "group later", commands: []userCommand{runStopAll, stopGroup}},
	} {
		t.Run(c.name, func(t *testing.T) {
			memory, desired := &jobKeeper{}, &keeper{}
			deps := func(d *Deps) {
				d.Jobs = memory
				if c.restoresState {
					d.Desired = desired
				}
			}
			cfg := &config.Config{Groups: []config.Group{job("report", "exit 0 1", "@every 1h"), program("web", "run")}}
			inWorldOf(t, cfg, deps, func(t *testing.T, w *world) {
				w.Start()
				playCommands(t, w, c.commands...)
				expectText(t, "paused by all", fmt.Sprint(w.IsPausedByAll(ns("report"))), fmt.Sprint(c.isPausedByAll))
			})
			inWorldOf(t, cfg, deps, func(t *testing.T, w *world) {
				w.Start()
				p, err := w.Process(ns("report"))
				if err != nil {
					t.Fatal(err)
				}
				expectText(t, "scheduled", fmt.Sprint(!p.Info.NextRun.IsZero()), fmt.Sprint(c.isScheduled))
			})
		})
	}
}

// TestOnlyUserStartEndsBar starts a program after "stop all", on behalf of different callers.
func TestOnlyUserStartEndsBar(t *testing.T) {
	user, order := caller.Caller{User: "ann", API: caller.REST}, intent.Command{IsFromCluster: true}
	for _, c := range []struct {
		name   string
		cmd    intent.Command
		by     caller.Caller
		reason string
		target string
		holds  bool
	}{
		{name: "user", by: user},
		{name: "manual task", by: user, target: "migrate", holds: true},
		{name: "job", by: user, target: "backup", holds: true},
		{name: "cluster for a user", cmd: order, by: user},
		{name: "cluster", cmd: order, holds: true},
		{name: "failover", cmd: order, by: caller.Caller{API: caller.Repair}, reason: "its node was lost", holds: true},
		{name: "roll-out", by: caller.Caller{User: "ann", Rollout: "r1"}, holds: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			task := program("migrate", "run")
			task.Specs[0].Autostart, task.Specs[0].Autorestart = false, process.RestartNever
			cfg := &config.Config{Groups: []config.Group{program("web", "run"), task, job("backup", "run", "@every 1h")}}
			inWorldOf(t, cfg, func(*Deps) {}, func(t *testing.T, w *world) {
				w.Start()
				playCommands(t, w, runStopAll, func(ctx context.Context, w *world) error {
					ctx = caller.With(ctx, c.by)
					if c.reason != "" {
						ctx = caller.WithReason(ctx, caller.ReasonCluster, c.reason)
					}
					return w.StartProcess(ctx, c.cmd, ns(cmp.Or(c.target, "web")), false)
				})
				expectText(t, "holds", fmt.Sprint(w.HoldsStopOfAll()), fmt.Sprint(c.holds))
			})
		})
	}
}
