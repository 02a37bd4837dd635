package plan

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

func TestSequenceKeepsItsOrder(t *testing.T) {
	w := newWorld()
	db, web := w.service("shop:db", 1), w.service("shop:web", 2)
	w.issue(web, Whole)
	w.issue(db, Whole)
	w.want(t, db, starts)
	w.want(t, web, outcome{Wait, AwaitsEarlier, db})
}

func TestColdStartWaitsForLeftoverToStop(t *testing.T) {
	for _, kind := range []Kind{Returned, Sequence} {
		w := newWorld()
		db, web := w.service("shop:db", 1), w.service("shop:web", 2)
		db.Phase = PhaseStopping
		w.issue(db, kind)
		w.issue(web, kind)
		w.want(t, db, outcome{act: Wait, reason: StillStopping})
		w.want(t, web, outcome{Wait, AwaitsEarlier, db})
		db.Phase = PhaseStopped
		w.want(t, db, starts)
	}
}

func TestSequenceWaitsForRestartOnNode(t *testing.T) {
	w := newWorld()
	db, web := w.service("shop:db", 1), w.service("shop:web", 2)
	db.Phase, db.Shown = PhaseRestarting, process.Stopped
	w.issue(db, Sequence)
	w.issue(web, Sequence)
	w.want(t, db, outcome{act: Wait, reason: StillStopping})
	w.want(t, web, outcome{act: Wait, reason: AwaitsEarlier, blocker: db})
}

func TestUserStopWithdrawsTicket(t *testing.T) {
	for kind := range kinds {
		w := newWorld()
		web := w.service("shop:web", 1)
		web.Want = WantStop
		ticket := w.issue(web, kind)
		w.want(t, web, outcome{Withdraw, StoppedByUser, nil})
		ticket.OverridesStop = true
		w.want(t, web, starts)
	}
}

func TestFrozenProcessStartsOnlyIfOverridden(t *testing.T) {
	w := newWorld()
	db := w.service("shop:db", 1).lost()
	db.IsFrozen = true
	ticket := w.issue(db, Whole)
	w.want(t, db, outcome{Withdraw, Frozen, nil})
	ticket.OverridesFreeze = true
	w.want(t, db, starts)
}

func TestOnlyUsersRepeatFinishedStep(t *testing.T) {
	finished := outcome{Withdraw, Finished, nil}
	for kind, want := range map[Kind]outcome{
		Returned: finished, Created: finished, Sequence: finished, Rebuild: finished, Rollout: finished,
		Single: starts, Whole: starts, Rerun: starts,
	} {
		w := newWorld()
		w.app("shop").Sequence = 1
		migrate := w.step("shop:migrate", 1).succeeded("n1")
		w.issue(migrate, kind)
		w.want(t, migrate, want)
	}
}

func TestFailedStepHaltsSequence(t *testing.T) {
	w := newWorld()
	w.app("shop").Sequence = 1
	migrate, web := w.step("shop:migrate", 1).failed("n1"), w.service("shop:web", 2)
	w.want(t, web, outcome{Keep, Halted, migrate})
	w.issue(web, Sequence)
	w.want(t, web, outcome{Withdraw, Halted, migrate})
}

func TestTiedStepRunsBeforeLaterProgram(t *testing.T) {
	for _, namespec := range []string{"base:db", "shop:db"} {
		w := newWorld()
		w.app("base").Sequence = 1
		w.app("shop").Sequence = 2
		mount, db := w.step("base:mount", 1, "n2").succeeded(), w.service(namespec, 2).lost()
		ticket := w.issue(db, Failover)
		v := w.want(t, db, starts)
		want := Obstacle{Node: &w.Nodes[1], Reason: NeedsStep, Step: mount, stepNode: &w.Nodes[1]}
		if len(v.Obstacles) != 1 || v.Obstacles[0] != want {
			t.Errorf("%s: got the obstacles %+v, want only the step on n2", namespec, v.Obstacles)
		}

		ticket.Node = "n2"
		v = w.want(t, db, outcome{Wait, NeedsStep, mount})
		if len(v.Steps) != 1 || v.Steps[0] != (StepRun{Step: mount, Node: &w.Nodes[1]}) {
			t.Errorf("%s: got the steps %+v, want the mount on n2", namespec, v.Steps)
		}

		mount.succeeded("n2")
		w.want(t, db, starts)
	}
}

func TestLapsedStepRefusesStartWithoutSequence(t *testing.T) {
	for _, kind := range []Kind{Returned, Failover, Single} {
		w := newWorld()
		restore, db := w.step("shop:restore", 1, "n1").succeeded(), w.service("shop:db", 2)
		db.Nodes, db.Phase = []string{"n1"}, PhaseForgotten
		w.issue(db, kind)
		v := w.want(t, db, outcome{Withdraw, StepLapsed, restore})
		for _, command := range []string{"start --nodes n1 shop:restore", "start --nodes n1 shop:db"} {
			if !strings.Contains(v.Remedy(), command) {
				t.Errorf("kind %d: the remedy lacks %q: %s", kind, command, v.Remedy())
			}
		}

		db.RanOn = []string{"n1"}
		w.want(t, db, starts)
	}
}

func TestFailedTiedStepRefusesUsersStart(t *testing.T) {
	w := newWorld()
	w.app("shop").Sequence = 1
	mount, db := w.step("shop:mount", 1, "n1"), w.service("shop:db", 2)
	db.Nodes = []string{"n1"}
	w.issue(db, Single)
	w.want(t, db, starts)

	mount.failed("n1")
	remedy := w.want(t, db, outcome{Withdraw, StepFailed, mount}).Remedy()
	if !strings.Contains(remedy, "start --nodes n1 shop:mount") || strings.Contains(remedy, "shop:db") {
		t.Errorf("got the remedy %q, want a start of the step, and none that passes it", remedy)
	}
}

func TestStartOutOfOrderObeysOnlyTiedSteps(t *testing.T) {
	w := newWorld()
	w.app("shop").Sequence = 1
	migrate, web := w.step("shop:migrate", 2).runs("n1"), w.service("shop:web", 3)
	w.issue(migrate, Whole).IsUnderWay = true
	ticket := w.issue(web, Single)
	w.want(t, web, outcome{Wait, AwaitsEarlier, migrate})
	ticket.IsOutOfOrder = true
	w.want(t, web, starts)

	mount := w.step("shop:mount", 1, "n2").succeeded()
	obstacles := FindObstacles(&w.Cluster, func(p *Process) []string { return p.Nodes })
	want := Obstacle{Node: &w.Nodes[1], Reason: NeedsStep, Step: mount, stepNode: &w.Nodes[1]}
	if got := obstacles[web.Name]; len(got) != 1 || got[0] != want {
		t.Errorf("got the obstacles %+v, want only the mount on n2", got)
	}
}

func TestObstaclesAreSoughtOnlyForMissingTiedSteps(t *testing.T) {
	w := newWorld()
	w.step("shop:mount", 1, "n2").succeeded("n2")
	w.step("shop:migrate", 2).succeeded("n1")
	web := w.service("shop:web", 3)
	FindObstacles(&w.Cluster, func(p *Process) []string {
		t.Errorf("the nodes of %s are examined, although no tied step is missing", p.Name)
		return nil
	})

	w.app("shop").Distribution = rules.SingleInstance // This ties the migration, which has not run on n2.
	obstacles := FindObstacles(&w.Cluster, func(p *Process) []string { return p.Nodes })
	if got := obstacles[web.Name]; len(got) != 1 || got[0].Node.ID != "n2" {
		t.Errorf("got the obstacles %+v, want only n2", got)
	}
}

func TestRemedyNamesNodeOfStep(t *testing.T) {
	w := newWorld()
	w.Nodes[1].Host = w.Nodes[0].Host
	restore, db := w.step("shop:restore", 1, "n1").succeeded(), w.service("shop:db", 2)
	db.Nodes = []string{"n2"}
	w.issue(db, Single)
	remedy := w.want(t, db, outcome{Withdraw, StepLapsed, restore}).Remedy()
	if !strings.Contains(remedy, "--nodes n1 shop:restore") || !strings.Contains(remedy, "--nodes n2 shop:db") {
		t.Errorf("got the remedy %q, want the step on n1 and the program on n2", remedy)
	}
}

func TestApplicationWithoutSequenceRepeatsStepsWhenItMoves(t *testing.T) {
	w := newWorld()
	w.app("shop").Distribution = rules.SingleInstance
	mount, db := w.step("shop:mount", 1).succeeded(), w.service("shop:db", 2).lost()
	w.issue(db, Failover).Node = "n2"
	w.want(t, db, outcome{Wait, NeedsStep, mount})
}

func TestUntiedStepRepeatsOnlyIfNothingIsLeft(t *testing.T) {
	for name, tt := range map[string]struct {
		change    func(w *world, migrate, web *Process)
		isRepeat  bool
		otherwise outcome
	}{
		"nothing is left": {change: func(*world, *Process, *Process) {}, isRepeat: true},
		"a program runs": {
			change: func(w *world, _, _ *Process) { w.service("shop:cache", 3).runs("n1") }, otherwise: starts,
		},
		"the program has crashed": {
			change: func(_ *world, _, web *Process) { web.failed("n1") }, otherwise: starts,
		},
		"no start_sequence": {
			change: func(w *world, _, _ *Process) { w.app("shop").Sequence = 0 }, otherwise: starts,
		},
		"no node for the step": {
			change: func(_ *world, migrate, _ *Process) { migrate.Nodes = []string{"n3", "n4"} }, otherwise: starts,
		},
		"no majority for the program": {
			change: func(w *world, _, web *Process) {
				web.NeedsLease = true
				w.HasMajority = false
			},
			otherwise: outcome{Withdraw, NoMajority, nil},
		},
		"the nodes disagree": {
			change: func(w *world, _, _ *Process) { w.IsSettled = false }, otherwise: outcome{Wait, AwaitsAgreement, nil},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld()
			w.app("shop").Sequence = 1
			migrate, web := w.step("shop:migrate", 1).succeeded(), w.service("shop:web", 2).lost()
			w.issue(web, Failover)
			tt.change(w, migrate, web)
			if tt.isRepeat {
				w.want(t, web, outcome{Wait, NeedsStep, migrate})
			} else {
				w.want(t, web, tt.otherwise)
			}
		})
	}
}

func TestWaitsForEarlierApplication(t *testing.T) {
	for _, tt := range []struct {
		name           string
		earlier, later Kind
		change         func(earlier *Process)
		waits          bool
	}{
		{name: "cold starts keep their order", earlier: Sequence, later: Returned, waits: true},
		{name: "repairs keep their order", earlier: Failover, later: Drain, waits: true},
		{name: "a single start waits like a repair", earlier: Failover, later: Single, waits: true},
		{name: "users' applications keep their order", earlier: Whole, later: Whole, waits: true},
		{name: "a repair passes a cold start", earlier: Sequence, later: Failover},
		{name: "a repair passes a user's application", earlier: Whole, later: Failover},
		{name: "a single start passes a cold start", earlier: Sequence, later: Single},
		{name: "a repair passes a step", earlier: Failover, later: Failover, change: func(p *Process) { p.IsStep = true }},
		{
			name: "a repair passes a wait for a lease", earlier: Failover, later: Failover,
			change: func(p *Process) { p.WaitsForOthers = true },
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld()
			w.app("wiki").Sequence = 2
			w.app("shop").Sequence = 1
			earlier, later := w.service("shop:db", 1), w.service("wiki:web", 1)
			earlier.Phase = PhaseStarting
			if tt.change != nil {
				tt.change(earlier)
			}
			w.issue(earlier, tt.earlier).IsUnderWay = true
			w.issue(later, tt.later).Serial = 1
			if tt.waits {
				w.want(t, later, outcome{Wait, AwaitsApplication, earlier})
			} else {
				w.want(t, later, starts)
			}
		})
	}
}

func TestRepairWaitsForProcessBeforeRepeatedStep(t *testing.T) {
	w := newWorld()
	w.app("shop").Sequence = 1
	w.app("wiki").Sequence = 2
	db, wiki := w.service("shop:db", 1).lost(), w.service("wiki:web", 1).lost()
	migrate := w.step("shop:migrate", 2).succeeded()
	w.issue(db, Failover)
	w.issue(wiki, Failover)
	w.want(t, db, outcome{Wait, NeedsStep, migrate})
	w.want(t, wiki, outcome{Wait, AwaitsApplication, db})
}

func TestEachReasonHasText(t *testing.T) {
	for reason := None; reason <= NeedsStep; reason++ {
		if (Verdict{Reason: reason, Blocker: &Process{}, Node: &Node{}}).String() == "" {
			t.Errorf("the reason %d has no text", reason)
		}
	}
}
