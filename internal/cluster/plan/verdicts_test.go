package plan

import (
	"testing"

	"github.com/supvisors/supvisors/rules"
)

// A situation adds processes and tickets to a world, and returns a process with the outcome that it must have.
type situation func(w *world) (*Process, outcome)

// checkSituations gives each situation a world in which the applications base, data and shop start in this order.
func checkSituations(t *testing.T, situations map[string]situation) {
	for name, build := range situations {
		t.Run(name, func(t *testing.T) {
			w := newWorld()
			for i, app := range []string{"base", "data", "shop"} {
				w.app(app).Sequence = i + 1
			}
			p, want := build(w)
			w.want(t, p, want)
		})
	}
}

func waitsFor(reason Reason, blocker *Process) outcome {
	return outcome{act: Wait, reason: reason, blocker: blocker}
}

func isWithdrawn(reason Reason, blocker *Process) outcome {
	return outcome{act: Withdraw, reason: reason, blocker: blocker}
}

func TestLapsedStepRunsWhenItsNodeReturns(t *testing.T) {
	finished := isWithdrawn(Finished, nil)
	for name, tt := range map[string]struct {
		change func(w *world, mount *Process)
		want   outcome
	}{
		"a step alone":       {change: func(*world, *Process) {}, want: starts},
		"no start_sequence":  {change: func(w *world, _ *Process) { w.app("base").Sequence = 0 }, want: finished},
		"a cluster step":     {change: func(_ *world, p *Process) { p.Scope = rules.ClusterScope }, want: finished},
		"it has not lapsed":  {change: func(_ *world, p *Process) { p.succeeded("n2") }, want: finished},
		"its node is closed": {change: func(w *world, _ *Process) { w.Nodes[1].IsAvailable = false }, want: finished},
		"only its own application needs it": {
			change: func(w *world, _ *Process) { w.service("base:db", 2).runs("n1") },
			want:   finished,
		},
		"a later application needs it too": {
			change: func(w *world, _ *Process) {
				w.service("base:db", 2).runs("n1")
				w.service("shop:web", 1).runs("n1")
			},
			want: starts,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld()
			w.app("base").Sequence = 1
			mount := w.step("base:mount", 1, "n2").succeeded()
			w.issue(mount, Returned)
			tt.change(w, mount)
			w.want(t, mount, tt.want)
		})
	}
}

func TestHostOfApplication(t *testing.T) {
	checkSituations(t, map[string]situation{
		"an application that stays together uses no second host": func(w *world) (*Process, outcome) {
			w.app("shop").Distribution = rules.SingleInstance
			w.service("shop:db", 1).runs("n1")
			web := w.service("shop:web", 2)
			web.Nodes = []string{"n2"}
			w.issue(web, Returned)
			return web, isWithdrawn(NoNode, nil)
		},
		"any other application prepares a second host": func(w *world) (*Process, outcome) {
			w.service("shop:db", 1).runs("n1")
			mount, web := w.step("shop:mount", 1, "n2").succeeded(), w.service("shop:web", 2)
			w.issue(web, Failover).Node = "n2"
			return web, waitsFor(NeedsStep, mount)
		},
		"a running host step does not choose the host": func(w *world) (*Process, outcome) {
			w.app("shop").Distribution = rules.SingleInstance
			w.step("shop:mount", 2).runs("n2").Scope = rules.HostScope
			db := w.service("shop:db", 1)
			db.Nodes = []string{"n1"}
			w.issue(db, Returned)
			return db, starts
		},
		"an application that moves repeats its later steps too": func(w *world) (*Process, outcome) {
			w.app("shop").Distribution = rules.SingleInstance
			db, warm := w.service("shop:db", 1).lost(), w.step("shop:warm", 2).succeeded("n1")
			w.issue(db, Failover).Node = "n2"
			return db, waitsFor(NeedsStep, warm)
		},
		"a host lacks a host step that only a drained node may run": func(w *world) (*Process, outcome) {
			w.Nodes[1].Host = w.Nodes[0].Host
			w.Nodes[1].IsAvailable = false
			mount, web := w.step("shop:mount", 1, "n2").succeeded(), w.service("shop:web", 2)
			mount.Scope = rules.HostScope
			w.issue(web, Failover)
			return web, isWithdrawn(StepFailed, mount)
		},
		"a missing program names the lapsed step": func(w *world) (*Process, outcome) {
			w.app("shop").Sequence = 0
			restore, db := w.step("shop:restore", 1, "n1").succeeded(), w.service("shop:db", 2)
			db.Nodes = []string{"n1"}
			return db, outcome{act: Keep, reason: StepLapsed, blocker: restore}
		},
	})
}

func TestPinnedStepOfEarlierApplication(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(w *world, mount *Process)
		want   Reason
	}{
		"the step has lapsed": {change: func(*world, *Process) {}, want: NeedsStep},
		"no rules file mentions the later application": {
			change: func(w *world, _ *Process) { w.app("shop").IsManaged = false },
			want:   None,
		},
		"the step is being repeated": {
			change: func(w *world, mount *Process) { w.issue(mount, Step).IsRepeat = true },
			want:   AwaitsHost,
		},
		"a user has started the step": {
			change: func(w *world, mount *Process) { w.issue(mount, Single) },
			want:   None,
		},
		"the step waits for a cold start, which a repair must pass": {
			change: func(w *world, mount *Process) {
				w.issue(w.service("base:db", 1), Sequence)
				w.issue(mount, Returned).IsRepeat = true
			},
			want: NeedsStep,
		},
	} {
		checkSituations(t, map[string]situation{name: func(w *world) (*Process, outcome) {
			mount, web := w.step("data:mount", 1, "n2").succeeded(), w.service("shop:web", 1).lost()
			w.issue(web, Failover).Node = "n2"
			tt.change(w, mount)
			if tt.want == None {
				return web, starts
			}
			return web, waitsFor(tt.want, mount)
		}})
	}
}

func TestOrderOfApplications(t *testing.T) {
	checkSituations(t, map[string]situation{
		"a sequence that has begun waits for no other application": func(w *world) (*Process, outcome) {
			db, web := w.service("base:db", 1), w.service("shop:web", 1)
			w.issue(db, Sequence)
			w.issue(web, Sequence).HasBegun = true
			return web, starts
		},
		"a cold start waits for the strategy of an earlier application": func(w *world) (*Process, outcome) {
			w.app("base").AwaitsStrategy = true
			web := w.service("shop:web", 1)
			w.issue(web, Sequence)
			return web, waitsFor(AwaitsStrategy, nil)
		},
		"a restart waits like a repair": func(w *world) (*Process, outcome) {
			db, web := w.service("base:db", 1).lost(), w.service("shop:web", 1)
			w.issue(db, Failover)
			w.issue(web, Whole).IsRepair = true
			return web, waitsFor(AwaitsApplication, db)
		},
		"a single start is not in the queue": func(w *world) (*Process, outcome) {
			db, web := w.service("base:db", 1), w.service("shop:web", 1)
			w.issue(db, Single)
			w.issue(web, Whole).Serial = 1
			return web, starts
		},
		"a restart is not in the queue": func(w *world) (*Process, outcome) {
			db, web := w.service("base:db", 1), w.service("shop:web", 1)
			w.issue(db, Whole).IsRepair = true
			w.issue(web, Whole).Serial = 1
			return web, starts
		},
		"a removed process is not in the queue": func(w *world) (*Process, outcome) {
			db, web := w.service("base:db", 1), w.service("shop:web", 1)
			w.issue(db, Whole).Process.Process = "cache"
			w.issue(web, Whole).Serial = 1
			return web, starts
		},
	})
}

func TestOrderWithinApplication(t *testing.T) {
	checkSituations(t, map[string]situation{
		"a request starts the programs outside the sequence first": func(w *world) (*Process, outcome) {
			tool, web := w.service("shop:tool", 0), w.service("shop:web", 1)
			w.issue(tool, Whole)
			w.issue(web, Whole)
			return web, waitsFor(AwaitsEarlier, tool)
		},
		"the cluster starts them last": func(w *world) (*Process, outcome) {
			tool, web := w.service("shop:tool", 0), w.service("shop:web", 1)
			w.issue(tool, Returned)
			w.issue(web, Returned)
			return tool, waitsFor(AwaitsEarlier, web)
		},
		"a failover does not wait for them": func(w *world) (*Process, outcome) {
			tool, web := w.service("shop:tool", 0), w.service("shop:web", 1).lost()
			w.issue(tool, Whole)
			w.issue(web, Failover)
			return web, starts
		},
		"a failover passes a ticket that waits for another application": func(w *world) (*Process, outcome) {
			w.issue(w.service("base:db", 1), Sequence)
			w.issue(w.service("shop:cache", 1), Sequence)
			web := w.service("shop:web", 2).lost()
			w.issue(web, Failover)
			return web, starts
		},
		"a cold start waits for a step that prepares one host": func(w *world) (*Process, outcome) {
			mount, web := w.step("shop:mount", 1, "n2").succeeded(), w.service("shop:web", 2)
			w.issue(mount, Step).IsRepeat = true
			w.issue(web, Returned)
			return web, waitsFor(AwaitsEarlier, mount)
		},
		"a failover may use another host meanwhile": func(w *world) (*Process, outcome) {
			mount, web := w.step("shop:mount", 1, "n2").succeeded(), w.service("shop:web", 2).lost()
			w.issue(mount, Step).IsRepeat = true
			w.issue(web, Failover)
			return web, starts
		},
	})
}

func TestOnlyLaterFailureOfStepHaltsLostProgram(t *testing.T) {
	w := newWorld()
	migrate, web := w.step("shop:migrate", 1), w.service("shop:web", 2).lost()
	web.StartedAt = 20
	w.issue(web, Rebuild)
	w.want(t, web, starts)

	migrate.failed("n1").StartedAt = 10
	w.want(t, web, starts)

	migrate.StartedAt = 30
	w.want(t, web, isWithdrawn(Halted, migrate))
}

func TestTiedStepHaltsOnlyProgramThatAwaitedIt(t *testing.T) {
	w := newWorld()
	migrate, web := w.step("shop:migrate", 1, "n2").failed("n2"), w.service("shop:web", 2).lost()
	w.issue(web, Sequence)
	w.want(t, web, starts)

	web.WasAwaitingStart = true
	w.want(t, web, isWithdrawn(Halted, migrate))

	web.StartedAt = migrate.StartedAt + 1
	w.want(t, web, starts)
}

func TestResumedRequestHaltsAtFailure(t *testing.T) {
	w := newWorld()
	db, web := w.service("shop:db", 1).failed("n1"), w.service("shop:web", 2)
	ticket := w.issue(web, Group)
	w.want(t, web, starts)
	ticket.IsResumed = true
	w.want(t, web, isWithdrawn(Halted, db))
}

func TestTicketThatHadItsTurnIgnoresFailures(t *testing.T) {
	w := newWorld()
	w.service("shop:db", 1).failed("n1")
	web := w.service("shop:web", 2).failed("n1")
	ticket := w.issue(web, Returned)
	w.want(t, web, isWithdrawn(Failed, nil))
	ticket.IsRetry = true
	w.want(t, web, starts)
	ticket.IsRetry, ticket.IsInterrupted = false, true
	w.want(t, web, starts)
}

func TestOnlyRepeatSkipsNodesOnWhichStepHasSucceeded(t *testing.T) {
	w := newWorld()
	migrate := w.step("shop:migrate", 1).succeeded("n1")
	ticket := w.issue(migrate, Step)
	if got := w.want(t, migrate, starts).Obstacles; len(got) != 0 {
		t.Errorf("got the obstacles %+v, want none for a run that is no repeat", got)
	}
	ticket.IsRepeat = true
	want := Obstacle{Node: &w.Nodes[0], Reason: Finished}
	if got := w.want(t, migrate, starts).Obstacles; len(got) != 1 || got[0] != want {
		t.Errorf("got the obstacles %+v, want only that the step has finished on n1", got)
	}
}

func TestCompleteApplicationHasObstaclesButNoVerdicts(t *testing.T) {
	w := newWorld()
	restore, db := w.step("shop:restore", 1, "n2").succeeded(), w.service("shop:db", 2).runs("n1")
	if got := Decide(&w.Cluster); len(got) != 0 {
		t.Errorf("got the verdicts %v, want none", got)
	}
	got := FindObstacles(&w.Cluster, func(p *Process) []string { return p.Nodes })[db.Name]
	if len(got) != 1 || got[0].Node.ID != "n2" || got[0].Step != restore || !got[0].IsBarred() {
		t.Errorf("got the obstacles %+v, want only that the lapsed step bars n2", got)
	}
}

func TestOnlyBarredHostHasRemedy(t *testing.T) {
	for reason := None; reason <= NeedsStep; reason++ {
		remedy := Verdict{Reason: reason, Process: &Process{}, Blocker: &Process{}, Node: &Node{}}.Remedy()
		if want := (Obstacle{Reason: reason}).IsBarred(); (remedy != "") != want {
			t.Errorf("reason %d: got the remedy %q, want a remedy: %v", reason, remedy, want)
		}
	}
}
