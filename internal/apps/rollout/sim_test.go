package rollout

import (
	"cmp"
	"flag"
	"runtime/debug"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

var (
	seeds = flag.Int("seeds", 1000, "how many stories TestSimulation plays")
	first = flag.Uint64("first", 1, "the seed of the first story")
)

// TestMain makes garbage collection less frequent, because the simulations allocate a lot but retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	storytest.ParseFlags(seeds)
	m.Run()
}

// TestSimulation runs roll-outs while nodes crash, the network is partitioned and several users act at once.
// After all faults are repaired, the nodes must agree.
func TestSimulation(t *testing.T) {
	for seed := *first; seed < *first+uint64(*seeds); seed++ {
		if w := play(seed); w.fault != "" {
			t.Fatalf("-first %d: %s", seed, w.fault)
		}
	}
}

func play(seed uint64) *world {
	return playSubjects(seed, NewSubject(Set, MainSet), NewSubject(Release, "shop"), NewSubject(Release, "mail"))
}

func playSubjects(seed uint64, subjects ...Subject) *world {
	w := newWorld(seed, 1+int(seed%5))
	w.nodes[0].takes = seed%7 != 0
	w.nodes[0].isEmpty = seed%3 == 0
	w.nodes[0].skew = time.Duration(int(seed%4)-1) * time.Hour
	w.hasSpares = seed%2 == 1
	w.hasBadPages = true
	if seed%4 == 0 {
		w.migrationTime = 8 * time.Second
	}
	w.run() // the nodes meet, and get one identity
	for range 40 {
		w.after(w.upTo(90*time.Second), func() {
			h, subject := w.nodes[w.rand.IntN(len(w.nodes))], subjects[w.rand.IntN(len(subjects))]
			switch event := w.rand.IntN(20); {
			case h.core == nil:
				w.boot(h)
			case event < 3:
				// In one of three cases, the node restarts so quickly that the other nodes do not notice.
				w.kill(h)
				if event == 0 {
					w.boot(h)
				}
			case event < 5:
				w.side[h.name] = !w.side[h.name]
				w.note("the network is %v", w.side)
				w.regroup()
			case event < 6:
				h.core.Abort(subject, caller.Caller{}, w.wallClock(h))
				w.applyEffects(h)
			default:
				if subject.Kind() == App {
					w.drawPace()
					h.core.ReturnEarly(subject, []string{w.nodes[w.rand.IntN(len(w.nodes))].name})
					w.applyEffects(h)
				}
				bad := ""
				if event < 10 {
					bad = w.nodes[w.rand.IntN(len(w.nodes))].name
				}
				if master := w.host(cmp.Or(h.core.master, h.name)); master.core != nil {
					// The Master may reject the request, which is a valid part of the scenario.
					_, _ = w.order(master, subject, 1+w.rand.IntN(3), bad)
				}
			}
		})
	}
	w.run()
	clear(w.side)
	for _, h := range w.nodes {
		if h.core == nil {
			w.boot(h)
		}
	}
	w.regroup()
	w.run()
	w.checkIdle()
	return w
}

func TestPlanted(t *testing.T) {
	const master, node = "internal/apps/rollout/master.go", "internal/apps/rollout/node.go"
	planttest.Find(t, []planttest.Bug{
		{
			Fault:     "a partial update is applied to another base",
			File:      "internal/apps/rollout/messages.go",
			Fix:       "known.Run != n.Run || known.Seq != n.Base",
			Without:   "known.Run != n.Run",
			Test:      "TestSimulationOfApps",
			Violation: "wrong picture",
		},
		{
			Fault:     "a partial update omits a changed report",
			File:      "internal/apps/rollout/messages.go",
			Fix:       "isKnown && reflect.DeepEqual(known, report)",
			Without:   "isKnown && known.Phase == report.Phase",
			Test:      "TestSimulationOfApps",
			Violation: "wrong picture",
		},
		{
			Fault:     "the checkpoint misses a catch-up",
			File:      "internal/apps/rollout/checkpoint.go",
			Fix:       "!h.Committed.Is(old.Committed) || slices",
			Without:   "false && slices",
			Test:      "TestSimulationOfApps",
			Violation: "from its checkpoint,",
		},
		{
			Fault:     "the checkpoint misses a command that runs once",
			File:      "internal/apps/rollout/checkpoint.go",
			Fix:       "if runsOnce && isNewTask",
			Without:   "if false && runsOnce && isNewTask",
			Test:      "TestSimulationOfApps",
			Violation: "would repeat a command",
		},
		{
			Fault:     "the rollback waits for a node that has committed the cancelled version",
			File:      "internal/apps/rollout/core.go",
			Fix:       "c.endOvertakenRollbacks()",
			Without:   "",
			Test:      "TestRollbackEndsDespiteCommittedNode",
			Violation: "does not end",
		},
		{
			Fault:     "a minority completes a roll-out",
			File:      master,
			Fix:       "c.withdrawInMinority(&r)",
			Without:   "",
			Test:      "TestSimulationOfApps",
			Violation: "in a minority",
		},
		{
			Fault:     "a minority reports its rollback as the result",
			File:      "internal/apps/rollout/rollback.go",
			Fix:       "r.Uninformed = uninformed",
			Without:   "",
			Test:      "TestMinorityDoesNotKnowTheResult",
			Violation: "the story has another end",
		},
		{
			Fault:     "a migration begins without witnesses",
			File:      node,
			Fix:       " && !c.lacksWitnesses(r)",
			Without:   "",
			Test:      "TestSimulationOfApps",
			Violation: "know of the migration",
		},
		{
			Fault:     "a migration is forgotten with its roll-out",
			File:      "internal/apps/rollout/migrations.go",
			Fix:       "return isIdle && isObsolete && isInformed",
			Without:   "return isObsolete || isIdle && isObsolete && isInformed",
			Test:      "TestSimulationOfApps",
			Violation: "know of the migration",
		},
		{
			Fault:     "the canary's soak overlaps",
			File:      "internal/apps/rollout/pace.go",
			Fix:       "mayOverlap := isProved && ",
			Without:   "mayOverlap := ",
			Test:      "TestSimulationOfApps",
			Violation: "before a canary has soaked",
		},
		{
			Fault:     "the roll-out moves on before a node is ready",
			File:      "internal/apps/rollout/pace.go",
			Fix:       "isProved && c.hasBegunSoak(r, node)",
			Without:   "isProved",
			Test:      "TestSimulationOfApps",
			Violation: "are not ready",
		},
		{
			Fault:     "a later node does not wait for the spare",
			File:      "internal/apps/rollout/pace.go",
			Fix:       "c.limitTurnsBySpares(r)",
			Without:   "len(r.Nodes)",
			Test:      "TestSimulationOfApps",
			Violation: "before the spare",
		},
		{
			Fault:     "a roll-out ends before its site check",
			File:      "internal/apps/rollout/sitecheck.go",
			Fix:       "if result.rollout != r.ID {",
			Without:   "if false {",
			Test:      "TestSimulationOfApps",
			Violation: "without a site check",
		},
		{
			Fault:     "a lost node is waited for",
			File:      master,
			Fix:       "case !c.isUp(node):",
			Without:   "case false:",
			Test:      "TestLoss",
			Violation: "another end",
		},
		{Fault: "a task that was cut short counts as good", File: node, Fix: ", Error: interrupted}", Without: "}",
			First: "2", Violation: "is complete, but was good on"},
		{
			Fault:     "a task that was cut short is repeated",
			File:      node,
			Fix:       "h.Report = Report{Rollout: r.ID, Phase: r.Phase, Stage: r.Stage, Error: interrupted}",
			Without:   "_ = r",
			Violation: "runs twice|would repeat a command",
		},
		{
			Fault:     "late news replaces a later report",
			File:      "internal/apps/rollout/core.go",
			Fix:       " && report.supersedes(c.reports[n.From][subject])",
			Without:   "",
			Test:      "TestLateUpdateOfEarlierRun",
			Violation: "does not end",
		},
		{
			Fault:     "a node trusts a change that was cut short",
			File:      node,
			Fix:       "case h.Unsure:",
			Without:   "case false:",
			Test:      "TestInterruptedCatchUp",
			Violation: "stays at",
		},
	})
}
