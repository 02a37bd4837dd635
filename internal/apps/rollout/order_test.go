package rollout

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// setCut cuts a node off from the others, or connects it again.
func (s *scenario) setCut(node string, isCut bool) {
	s.side[node] = isCut
	s.regroup()
}

// rollOut plays a whole roll-out, and returns its version.
func (s *scenario) rollOut(master, bad string) Version {
	s.run()
	s.begin(master, 1, bad)
	s.run()
	return s.host(master).core.rollouts[mainSet].To
}

// wantAfterHealing ends the partition, and checks the version in use and the displaced ones.
func (s *scenario) wantAfterHealing(winner Version, losers ...Version) {
	s.t.Helper()
	clear(s.side)
	s.regroup()
	s.run()
	s.checkIdle()
	r := s.nodes[0].core.rollouts[mainSet]
	if !r.Complete().Is(winner) || len(r.NewlyDisplaced()) != len(losers) {
		s.t.Errorf("%v is in use and %v are displaced, want %v and %v", r.Complete(), r.Displaced, winner, losers)
	}
	numbers := []int{1, winner.Number, r.To.Number}
	for _, d := range r.Displaced {
		if !slices.ContainsFunc(losers, d.Original.Is) || slices.Contains(numbers, d.Number) || d.Number > r.MaxNumber {
			s.t.Errorf("%v is displaced, and the numbers %v are taken", d, numbers)
		}
		numbers = append(numbers, d.Number)
	}
}

func TestLaterCommandWins(t *testing.T) {
	for name, play := range map[string]func(*scenario){
		"against two earlier ones": func(s *scenario) {
			first, second := s.rollOut("n1", ""), s.rollOut("n1", "")
			s.wantAfterHealing(s.rollOut("n3", ""), first, second)
			s.rollOut("n1", "")
			if r := s.host("n3").core.rollouts[mainSet]; len(r.Displaced) != 2 || len(r.NewlyDisplaced()) != 0 {
				s.t.Errorf("after the next command, %v are kept and %v reported", r.Displaced, r.NewlyDisplaced())
			}
		},
		"unless it has failed": func(s *scenario) {
			good := s.rollOut("n3", "")
			s.rollOut("n1", "n2")
			s.wantAfterHealing(good)
		},
		"although the earlier one finishes last": func(s *scenario) {
			s.run()
			s.soak = time.Minute
			s.begin("n3", 1, "")
			s.until("n3:2")
			s.soak = time.Second
			s.begin("n1", 1, "")
			s.run()
			s.wantAfterHealing(s.host("n1").uses[mainSet], s.host("n3").uses[mainSet])
		},
		"after a restart with a wall clock that is behind": func(s *scenario) {
			n3 := s.host("n3")
			s.kill(n3)
			n3.skew = -time.Hour
			s.boot(n3)
			s.wantAfterHealing(s.rollOut("n3", ""))
		},
		"and displaces nothing on a node that was only away": func(s *scenario) {
			for range maxAncestors + 1 {
				s.rollOut("n1", "")
			}
			s.wantAfterHealing(s.rollOut("n1", ""))
		},
	} {
		t.Run(name, func(t *testing.T) {
			runScenarios(t, 3, func(s *scenario) {
				s.setCut("n3", true)
				play(s)
			})
		})
	}
}

// TestCancelledVersionStaysWithdrawn lets n2 complete a roll-out that a user has cancelled on n1. The rollback on n1
// has ended when the network heals, or is still running. The version never counts as displaced.
func TestCancelledVersionStaysWithdrawn(t *testing.T) {
	for _, isRunning := range []bool{false, true} {
		runScenarios(t, 2, func(s *scenario) {
			n1, n2 := s.host("n1"), s.host("n2")
			s.begin("n1", 1, "")
			s.until("n2:2")
			s.setCut("n2", true)
			n1.core.Pause(isRunning)
			r, err := n1.core.Abort(mainSet, caller.Caller{}, s.wallClock(n1))
			s.applyEffects(n1)
			s.run()
			if err != nil || !n2.uses[mainSet].Is(r.To) {
				t.Fatalf("n2 uses %v, and the cancellation returns %v", n2.uses[mainSet], err)
			}
			s.later(n1, time.Minute, func() { n1.core.Pause(false) })
			s.wantAfterHealing(r.From)
			s.wantAfterHealing(s.rollOut("n1", ""))
		})
	}
}

// TestRollbackEndsDespiteCommittedNode lets n1 and n3 complete a roll-out that a user has cancelled on n2. The network
// heals before the rollback reaches n1, so n1 is not skipped as lost.
func TestRollbackEndsDespiteCommittedNode(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		n1, n2 := s.host("n1"), s.host("n2")
		s.begin("n1", 1, "")
		s.until("n3:2")
		s.setCut("n2", true)
		n2.core.Pause(true)
		r, err := n2.core.Abort(mainSet, caller.Caller{}, s.wallClock(n2))
		s.applyEffects(n2)
		s.run()
		if err != nil || !n1.uses[mainSet].Is(r.To) {
			t.Fatalf("n1 uses %v, and the cancellation returns %v", n1.uses[mainSet], err)
		}
		s.later(n2, time.Minute, func() { n2.core.Pause(false) })
		s.wantAfterHealing(r.From)
	})
}

// TestLoserWithoutClockStaysOutranked checks that the later command also wins against a copy of the loser that was
// stored without timestamps, although that copy has the greater ID.
func TestLoserWithoutClockStaysOutranked(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		n1 := s.host("n1")
		s.setCut("n3", true)
		first, second := s.rollOut("n1", ""), s.rollOut("n1", "")
		loser := *n1.core.rollouts[mainSet]
		hotfix := s.rollOut("n3", "")
		s.wantAfterHealing(hotfix, first, second)

		loser.Clock, loser.FromClock, loser.Ancestry = 0, 0, Ancestry{}
		n1.core.Receive(Update{From: "n2", Identity: n1.core.identity, Rollouts: []Rollout{loser}})
		s.applyEffects(n1)
		s.wantAfterHealing(hotfix, first, second)
	})
}

func TestOrderIsTotal(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	states := make([]*Rollout, 300)
	for i := range states {
		states[i] = &Rollout{
			ID:        ID{Serial: random.IntN(3)},
			FromID:    ID{Serial: random.IntN(3)},
			Outranked: ID{Serial: random.IntN(3)},
			Clock:     1 + random.Int64N(3),
			FromClock: 1 + random.Int64N(3),
			Phase:     Preparing + Phase(random.IntN(int(Done))),
		}
	}
	slices.SortFunc(states, (*Rollout).compare)
	for i, a := range states {
		for _, b := range states[i:] {
			if a.compare(b) > 0 || a.compare(b) != -b.compare(a) {
				t.Fatalf("%+v and %+v are not ordered", a, b)
			}
		}
	}
}
