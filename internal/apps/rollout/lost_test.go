package rollout

import (
	"slices"
	"testing"
	"time"
)

// migrationTimeout is the prepare_timeout of all simulated apps and releases.
const migrationTimeout = 5 * time.Minute

func (w *world) time() time.Time { return time.Unix(0, 0).Add(w.now) }

// checkMajority checks that a node has just completed no roll-out of which it sees less than half of the nodes.
func (w *world) checkMajority(h *host, before map[Subject]*Rollout) {
	for _, was := range before {
		r := h.core.rollouts[was.Subject]
		if r == nil || r.ID != was.ID || r.IsFinal || was.Phase >= Committing || r.Phase < Committing {
			continue
		}
		seen := slices.DeleteFunc(slices.Clone(r.Nodes), func(node string) bool {
			return node != h.name && !slices.Contains(h.seen, node)
		})
		if 2*len(seen) < len(r.Nodes) {
			w.violate("%s completes %s in a minority", h.name, r.Subject.Title(r.To))
		}
	}
}

// checkMigrationsAreKnown checks that no majority of a roll-out's nodes is unaware of its running migration.
func (w *world) checkMigrationsAreKnown() {
	for _, h := range w.nodes {
		for subject, task := range h.tasks {
			if h.core == nil || task.Action != Migrate || subject.Kind() == Set && !w.setsMigrate {
				continue
			}
			unaware := slices.DeleteFunc(slices.Clone(task.Rollout.Nodes), func(node string) bool {
				return w.host(node).core == nil || slices.Contains(w.migrators(node), h.name)
			})
			if 2*len(unaware) > len(task.Rollout.Nodes) {
				w.violate("%v do not know of the migration on %s", unaware, h.name)
			}
		}
	}
}

// migrators returns the nodes on which, as far as one node knows, a migration may be running.
func (w *world) migrators(node string) (nodes []string) {
	for _, m := range (Saved{Migrations: w.host(node).core.migrations.open}).OpenMigrations(w.time()) {
		nodes = append(nodes, m.Node)
	}
	return nodes
}

func (s *scenario) wantMigrators(when, node string, want ...string) {
	s.t.Helper()
	if got := s.migrators(node); !slices.Equal(got, want) {
		s.t.Errorf("%s, %s knows of migrations on %v, want %v", when, node, got, want)
	}
}

func TestRolloutContinuesWithHalfOfItsNodes(t *testing.T) {
	runScenarios(t, 4, func(s *scenario) {
		s.deployApp()
		s.until("n1:1")
		s.kill(s.host("n3"))
		s.kill(s.host("n4"))
		s.want("n1", "done", "n1:1 n2:1")
	})
}

func TestMinorityWithdrawsAndCanDeployAgain(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.until("n1:1")
		s.kill(s.host("n2"))
		s.kill(s.host("n3"))
		s.want("n1", "back", "n1:1 n1:0")
		s.deployApp()
		s.want("n1", "done", "n1:1 n1:0 n1:2")
	})
}

func (s *scenario) wantUnknownResult(when, node string, want bool) {
	s.t.Helper()
	r := s.host(node).core.rollouts[shopApp]
	if !r.Phase.Ended() || r.IsResultUnknown() != want {
		s.t.Errorf("%s, %s has the phase %d and an unknown result: %t, want %t", when, node, r.Phase, !want, want)
	}
}

func TestMinorityDoesNotKnowTheResult(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.until("n1:1")
		s.side["n1"] = true
		s.regroup()
		s.run()
		s.wantUnknownResult("during the partition", "n1", true)
		s.wantUnknownResult("during the partition", "n2", false)
		clear(s.side)
		s.regroup()
		s.run()
		s.wantUnknownResult("after the healing", "n1", false)
	})
}

func TestRollbackBecomesFinalWhenTheOthersReturn(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.until("n1:1")
		s.kill(s.host("n2"))
		s.kill(s.host("n3"))
		s.run()
		s.wantUnknownResult("without two nodes", "n1", true)
		s.boot(s.host("n2"))
		s.run()
		s.wantUnknownResult("after the return of n2", "n1", false)
		s.wantUnknownResult("after the return of n2", "n2", false)
		s.kill(s.host("n2"))
		s.run()
		s.wantUnknownResult("after a later loss", "n1", false)
	})
}

func TestFailureBeforeAPartitionIsNoticedHasAnUnknownResult(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		if _, err := s.order(s.host("n1"), shopApp, 1, "n1"); err != nil {
			t.Fatal(err)
		}
		s.until("n1:1")
		s.side["n1"] = true
		s.runUntil(func() bool { return s.host("n1").core.rollouts[shopApp].IsWithdrawn() })
		s.regroup()
		s.run()
		s.wantUnknownResult("during the partition", "n1", true)
	})
}

// cutOffMigrator cuts the Master n1 off during its migration, and runs until the cluster is idle.
func (s *scenario) cutOffMigrator() {
	s.migrationTime = time.Minute
	s.deployApp()
	s.runUntil(func() bool { return len(s.migrators("n2")) > 0 && len(s.migrators("n3")) > 0 })
	s.side["n1"] = true
	s.regroup()
	s.run()
	s.migrationTime = 0
}

func TestLostMigrationIsRememberedUntilItsNodeReports(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.cutOffMigrator()
		s.wantMigrators("after the change of Master", "n2", "n1")
		if _, err := s.order(s.host("n2"), shopApp, 1, ""); err != nil {
			t.Error(err)
		}
		s.run()
		s.kill(s.host("n2"))
		s.boot(s.host("n2"))
		s.run()
		s.wantMigrators("after another roll-out and a restart", "n2", "n1")
		clear(s.side)
		s.regroup()
		s.run()
		for _, h := range s.nodes {
			s.wantMigrators("after the healing", h.name)
		}
	})
}

func TestLostMigrationOfSetIsRemembered(t *testing.T) {
	for setsMigrate, want := range map[bool][]string{false: nil, true: {"n1"}} {
		runScenarios(t, 3, func(s *scenario) {
			set := NewSubject(Set, MainSet)
			s.setsMigrate = setsMigrate
			s.migrationTime = time.Minute
			if _, err := s.order(s.host("n1"), set, 1, ""); err != nil {
				t.Fatal(err)
			}
			s.runUntil(func() bool { task := s.host("n1").tasks[set]; return task != nil && task.Action == Migrate })
			s.kill(s.host("n1"))
			s.run()
			informed := slices.Compact(append(s.migrators("n2"), s.migrators("n3")...))
			if !slices.Equal(informed, want) {
				t.Errorf("the other nodes know of migrations on %v, want %v", informed, want)
			}
		})
	}
}

func TestLostMigrationExpires(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		began := s.now
		s.cutOffMigrator()
		s.now = began + migrationTimeout + MigrationGrace
		s.wantMigrators("just before the limit", "n2", "n1")
		s.now += 5 * time.Second
		s.wantMigrators("after the limit", "n2")
	})
}

func TestOnlyMinoritySuspectsMigrationThatItHasNotSeen(t *testing.T) {
	for cutOff, want := range map[string][]string{"n1": nil, "n2": {"n1"}} {
		runScenarios(t, 3, func(s *scenario) {
			s.deployApp()
			s.runUntil(func() bool { return s.host("n2").tasks[shopApp] != nil })
			s.side[cutOff] = true
			s.regroup()
			s.run()
			s.wantMigrators("with "+cutOff+" cut off", "n2", want...)
		})
	}
}

func TestWithRetained(t *testing.T) {
	used := Version{Number: 3, Sum: "used"}
	h := Inventory{Committed: used, Retained: []Version{{Number: 2}, used}}
	got := h.WithRetained([]Version{{Number: 4}, {Number: 2, Sum: "other"}, {Number: 1}, {Number: 4}, {}}).Retained
	if want := []Version{{Number: 1}, {Number: 2}, {Number: 4}, used}; !slices.EqualFunc(got, want, Version.Is) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
