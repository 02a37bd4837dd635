package rollout

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

var mainSet = NewSubject(Set, MainSet)

// scenario is a simulated cluster that starts with set 1 installed. It records the later version changes of its
// nodes.
type scenario struct {
	*world
	t       *testing.T
	changes []string
}

// runScenarios runs a scenario with many random seeds.
func runScenarios(t *testing.T, size int, play func(*scenario)) {
	for seed := range uint64(storytest.Count(50)) {
		s := &scenario{world: newWorld(seed, size), t: t}
		s.run()
		s.begin("n1", 1, "")
		s.run()
		s.check = func(h *host, task Task) {
			if task.Action == Try || task.Action == Rollback || task.Action == Adopt {
				s.changes = append(s.changes, fmt.Sprintf("%s:%d", h.name, task.Version.Number))
			}
		}
		play(s)
		if t.Failed() || s.fault != "" {
			t.Fatalf("-first %d: %s\n%s", seed, cmp.Or(s.fault, "the story has another end"), strings.Join(s.log, "\n"))
		}
	}
}

func (s *scenario) begin(master string, parallel int, bad string) {
	if _, err := s.order(s.host(master), mainSet, parallel, bad); err != nil {
		s.t.Error(err)
	}
}

func (s *scenario) until(change string) {
	s.runUntil(func() bool { return slices.Contains(s.changes, change) })
}

// want runs the simulation to its end, and then checks the roll-out state on a node and the recorded version
// changes.
func (s *scenario) want(node, state, changes string) Rollout {
	s.t.Helper()
	s.run()
	r := s.host(node).core.Saved().Rollouts[0]
	if got := strings.Join(s.changes, " "); r.State() != state || got != changes {
		s.t.Errorf("%s after %s, want %s after %s", r.State(), got, state, changes)
	}
	return r
}

func TestNewestRollsBackFirst(t *testing.T) {
	runScenarios(t, 4, func(s *scenario) {
		s.begin("n1", 1, "n3")
		r := s.want("n4", "back", "n1:2 n2:2 n3:2 n3:1 n2:1 n1:1")
		want := []string{"set 2 goes to n1, n2, n3, n4", "n1: changing", "n1: good", "n2: changing", "n2: good",
			"n3: changing", "n3: web is FATAL",
			"n3: going back", "n2: going back", "n1: going back", "set 2 is withdrawn; set 1 is in use"}
		if !slices.Equal(r.ProgressLines(), want) {
			t.Errorf("lines: %q", r.ProgressLines())
		}
		s.changes = nil
		s.begin("n1", 1, "")
		// The number of the rolled-back version is not reused.
		s.want("n4", "done", "n1:3 n2:3 n3:3 n4:3")
		s.checkIdle()
	})
}

func TestParallel(t *testing.T) {
	runScenarios(t, 6, func(s *scenario) {
		limit := 0
		s.check = func(_ *host, task Task) {
			busy := 1
			for _, h := range s.nodes {
				if other := h.tasks[mainSet]; other != nil && other.Action == Try {
					busy++
				}
			}
			if task.Action == Try {
				limit = max(limit, busy)
				if busy > 1 && !slices.Contains(s.tried[task.Version.Sum], "n1") {
					t.Error("the first node is not alone")
				}
			}
		}
		s.begin("n1", 3, "")
		s.want("n1", "done", "")
		if limit != 3 {
			t.Errorf("%d nodes changed at once, want 3", limit)
		}
	})
}

func TestShutdownIsNoLoss(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		for _, node := range []string{"n1", "n3"} {
			s.host(node).core.cfg.WasShutDown = func(node string) bool { return node == "n2" }
		}
		s.begin("n1", 1, "")
		s.until("n2:2")
		s.kill(s.host("n2"))
		if r := s.want("n3", "back", "n1:2 n2:2 n1:1"); r.Cause() != "n2: the node was shut down" {
			t.Error(r.Cause())
		}
	})
}

func TestLoss(t *testing.T) {
	t.Run("of a node while it changes", func(t *testing.T) {
		runScenarios(t, 3, func(s *scenario) {
			s.begin("n1", 1, "")
			s.until("n2:2")
			n2 := s.host("n2")
			s.kill(n2)
			if r := s.want("n3", "back", "n1:2 n2:2 n1:1"); r.Cause() != "n2: the node was lost" {
				t.Error(r.Cause())
			}
			n2.onReady = func() { s.changes = append(s.changes, "programs") }
			s.boot(n2)
			s.want("n2", "back", "n1:2 n2:2 n1:1 n2:1 programs")
		})
	})
	t.Run("of the Master after its change", func(t *testing.T) {
		runScenarios(t, 3, func(s *scenario) {
			s.begin("n1", 1, "")
			s.until("n2:2")
			s.kill(s.host("n1"))
			s.want("n3", "done", "n1:2 n2:2 n3:2")
			s.boot(s.host("n1"))
			s.want("n1", "done", "n1:2 n2:2 n3:2")
			s.checkIdle()
		})
	})
	t.Run("of the only node", func(t *testing.T) {
		runScenarios(t, 1, func(s *scenario) {
			s.begin("n1", 1, "")
			s.until("n1:2")
			s.kill(s.nodes[0])
			s.boot(s.nodes[0])
			if r := s.want("n1", "back", "n1:2 n1:1"); r.Reason != interrupted {
				t.Error(r.Reason)
			}
		})
	})
}

func TestAway(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		n1 := s.host("n1")
		s.kill(n1)
		s.run()
		s.begin("n2", 1, "")
		s.run()
		s.begin("n2", 1, "n3")
		s.run()
		s.changes, n1.onReady = nil, func() { s.changes = append(s.changes, "programs") }
		s.boot(n1)
		s.want("n1", "back", "n1:2 programs")
	})
}

func TestTwoUsers(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		n1 := s.host("n1")
		planned := Epoch(n1.core.Saved().Rollouts, mainSet)
		s.begin("n1", 1, "")
		s.until("n2:2")
		for _, subject := range []Subject{mainSet, NewSubject(Set, "shop"), NewSubject(Release, "shop")} {
			if _, err := s.order(n1, subject, 1, ""); err == nil || err.Error() != "set 2 is being rolled out" {
				t.Errorf("%s: %v", subject, err)
			}
		}
		s.host("n2").core.Abort(mainSet, caller.Caller{User: "bob"}, s.wallClock(s.host("n2")))
		s.applyEffects(s.host("n2"))
		if r := s.want("n3", "back", "n1:2 n2:2 n2:1 n1:1"); r.Reason != "a rollback was requested with --back by bob" {
			t.Error(r.Reason)
		}
		if _, err := n1.core.Start(Request{Subject: mainSet, Nodes: []string{"n1"}}, planned,
			time.Time{}); !errors.Is(err, ErrStalePlan) {
			t.Errorf("an order with an old plan: %v", err)
		}
	})
}

// TestPartition lets one side of a partition complete a roll-out while the other side tries two faulty
// versions.
func TestPartition(t *testing.T) {
	runScenarios(t, 2, func(s *scenario) {
		s.side["n2"] = true
		s.regroup()
		for _, side := range [][2]string{{"n1", ""}, {"n2", "n2"}, {"n2", "n2"}} {
			s.run()
			s.begin(side[0], 1, side[1])
		}
		s.run()
		s.changes, s.side["n2"] = nil, false
		s.regroup()
		s.want("n2", "done", "n2:2")
		s.checkIdle()
	})
}

// TestLateUpdateOfEarlierRun delivers an update that a node sent before its restart. Update.Seq orders only the
// updates of one run, so the Master must notice that the report in it is outdated.
func TestLateUpdateOfEarlierRun(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		n1, n2, n3 := s.host("n1"), s.host("n2"), s.host("n3")
		s.begin("n1", 1, "")
		s.until("n1:2")
		late := n2.core.UpdateFor("n1")
		s.kill(n2)
		s.boot(n2)

		// The update arrives when n2 has sent its confirmation, and the Master waits for that of n3.
		s.until("n3:2")
		n3.core.Pause(true)
		s.run()
		n1.core.Receive(late)
		s.applyEffects(n1)
		n3.core.Pause(false)
		s.applyEffects(n3)

		s.want("n1", "done", "n1:2 n2:2 n3:2")
		s.checkIdle()
	})
}

// TestInterruptedCatchUp kills a node that has switched to set 2, but has not recorded that yet. The cluster then
// returns to set 1, so the node's record names the right version although the node uses the wrong one.
func TestInterruptedCatchUp(t *testing.T) {
	runScenarios(t, 2, func(s *scenario) {
		n1, n2 := s.host("n1"), s.host("n2")
		back := Request{Subject: mainSet, To: n1.uses[mainSet], ReusesVersion: true, Nodes: []string{"n1"}, Parallel: 1}
		s.kill(n2)
		s.run()
		s.begin("n1", 1, "")
		s.run()
		s.boot(n2)
		s.until("n2:2")
		s.kill(n2)
		s.run()

		epoch := Epoch(n1.core.Saved().Rollouts, mainSet)
		if _, err := n1.core.Start(back, epoch, time.Unix(0, 0).Add(s.now)); err != nil {
			t.Fatal(err)
		}
		s.applyEffects(n1)
		s.run()

		n2.onReady = func() { s.changes = append(s.changes, "programs") }
		s.boot(n2)
		s.want("n2", "done", "n1:2 n2:2 n1:1 n2:1 programs")
		s.checkIdle()
	})
}
