package rollout

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// drawPace chooses the pace of the next roll-out of an app.
func (w *world) drawPace() {
	w.pace = Pace{
		OverlapsSoaks: w.rand.IntN(3) > 0,
		Width:         w.rand.IntN(3),
		EarlyNodes:    w.rand.IntN(2) * w.rand.IntN(len(w.nodes)+1),
		ReturnsEarly:  true,
	}
}

// beginSoak lets the processes of a Try task become ready.
func (w *world) beginSoak(h *host, task *running) {
	if subject := task.Rollout.Subject; h.tasks[subject] == task && !h.isEmpty {
		w.ready[task.Version.Sum] = append(w.ready[task.Version.Sum], h.name)
		h.core.SoakBegan(subject)
		h.core.SetSoaking(subject, true)
		task.isSoaking = true
	}
}

// checkPace compares the turns that a Master has given with what has really happened on the nodes.
func (w *world) checkPace(r *Rollout) {
	if r.Phase != Changing || r.ReusesVersion || r.StartedNodes == 0 {
		return
	}
	passed := w.tried[r.To.Sum]
	unproved, unready := 0, 0
	for _, node := range r.Nodes[:r.StartedNodes] {
		if !r.TakesPart(node) || r.IsAheadOfTurn(node) || slices.Contains(passed, node) {
			continue
		}
		unproved++
		if !r.Pace.OverlapsSoaks || !slices.Contains(w.ready[r.To.Sum], node) {
			unready++
		}
	}
	isCanary := func(node string) bool { return !r.Pace.OverlapsSoaks || !w.host(node).isEmpty }
	switch {
	case unproved > 1 && !slices.ContainsFunc(passed, isCanary):
		w.violate("%d nodes have their turn before a canary has soaked", unproved)
	case unready > max(r.Parallel, r.Pace.Width):
		w.violate("%d nodes have their turn and are not ready", unready)
	case r.StartedNodes < min(r.Pace.EarlyNodes, len(r.Nodes)):
		w.violate("a node whose replicas are down waits for its turn")
	}
}

func TestSoaksOverlapAfterCanary(t *testing.T) {
	runScenarios(t, 5, func(s *scenario) {
		s.pace = Pace{OverlapsSoaks: true}
		s.soak = time.Minute
		began := s.now
		s.deployApp()
		s.want("n1", "done", "n1:1 n2:1 n3:1 n4:1 n5:1")
		if soaks := int((s.now - began) / s.soak); soaks != 2 {
			t.Errorf("the roll-out took as long as %d soaks, want 2", soaks)
		}
	})
}

func TestDownNodesReturnAtOnce(t *testing.T) {
	runScenarios(t, 4, func(s *scenario) {
		s.pace = Pace{ReturnsEarly: true}
		master := s.host("n1")
		if _, err := s.order(master, shopApp, 1, "n4"); err != nil {
			t.Fatal(err)
		}
		s.runUntil(func() bool { return master.core.rollouts[shopApp].Phase == RollingBack })
		master.core.ReturnEarly(shopApp, []string{"n1", "n2"})
		s.applyEffects(master)
		r := master.core.rollouts[shopApp]
		if !slices.Contains(s.changes, "n1:0") || !r.IsAheadOfTurn("n2") || !r.AwaitsReturn("n3") {
			t.Errorf("changes %v and early returns %v, want n1 and n2 ahead of n3", s.changes, r.EarlyReturns)
		}
		s.run()
		s.checkIdle()
	})
}

func TestFailedRollbackReturnsAndNamesForce(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.run()
		s.deployApp()
		last := s.want("n1", "done", "n1:1 n2:1 n3:1 n1:2 n2:2 n3:2")
		s.bad[last.From.Sum] = "n2"
		s.changes = nil
		master := s.host("n1")
		back := Request{Subject: shopApp, To: last.From, Nodes: last.Nodes, ReusesVersion: true, IsRollback: true}
		if _, err := master.core.Start(back, Epoch(master.core.Saved().Rollouts, shopApp), time.Now()); err != nil {
			t.Fatal(err)
		}
		s.applyEffects(master)
		r := s.want("n1", "back", "n1:1 n2:1 n2:2 n1:2")
		if lines := strings.Join(r.ProgressLines(), "\n"); !strings.Contains(lines, "rollback shop 1 --force") {
			t.Errorf("--force is not named:\n%s", lines)
		}
		s.checkIdle()
	})
}
