package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestUnchangedNodesAreNotCopied(t *testing.T) {
	s := operation(t, "", nil).c.replicas
	s.noticeNodeChanges()
	before := &s.conditions[0]
	s.noticeNodeChanges()
	if before != &s.conditions[0] {
		t.Error("the conditions were allocated again")
	}
}

func TestLargeClusterReviewsOffersTogether(t *testing.T) {
	const offers = 10
	for threshold, want := range map[int]int{3 * 3: offers, 3*3 - 1: 1} {
		l := operation(t, "", func(c *Config) { c.BatchThreshold = threshold })
		var offer process.ReplicatedProgram
		offer.Group = "shop"
		layouts := map[*layout]bool{}
		for range offers {
			l.delta("n2", Delta{Replicas: &ReplicaReport{Programs: []process.ReplicatedProgram{offer}}})
			layouts[l.c.replicas.find(offer.Name()).layout] = true
		}
		l.wait(batchInterval)
		layouts[l.c.replicas.find(offer.Name()).layout] = true
		delete(layouts, nil)
		if len(layouts) != want {
			t.Errorf("threshold %d: %d reviews, want %d", threshold, len(layouts), want)
		}
		l.delta("n2", Delta{Replicas: &ReplicaReport{Withdrawn: []process.Namespec{offer.Name()}}})
		if l.c.IsBatching() {
			t.Errorf("threshold %d: a withdrawal waits for the end of a batch", threshold)
		}
	}
}

func TestWithdrawnProgramOfLostNodeIsForgotten(t *testing.T) {
	for _, isWithdrawn := range []bool{false, true} {
		l := operation(t, "", nil)
		offer := process.ReplicatedProgram{Group: "billing", Program: "billing"}
		offer.Count = 1
		l.delta("n2", Delta{Replicas: &ReplicaReport{Programs: []process.ReplicatedProgram{offer}}})
		if isWithdrawn {
			change := ReplicaChange{Program: offer.Name(), After: &offer.ReplicaOptions}
			l.c.replicas.setPlans([]ReplicaPlan{change.PlanRollback()})
			l.c.replicas.setPlans([]ReplicaPlan{change.PlanBefore()})
			l.c.replicas.setPlans(nil)
		}
		l.loseN2()
		if isKnown := l.c.View().Program(offer.Name()) != nil; isKnown == isWithdrawn {
			t.Errorf("withdrawn: %t, but still known: %t", isWithdrawn, isKnown)
		}
	}
}

func TestSuccessorWaitsForLeaseOfLostNode(t *testing.T) {
	const lease = 2 * time.Second
	l := operation(t, "", func(c *Config) { c.LeaseDuration = lease })
	successor := &layout{
		program: &program{},
		options: process.ReplicaOptions{IsExclusive: true},
		plan:    &ReplicaPlan{WaitsFor: []IncompatibleProgram{{Program: process.ParseNamespec("old:old")}}},
	}
	l.tickAfter(0, "n2", "n3")
	if l.c.replicas.awaitsLostLease(successor) {
		t.Error("the successor waits although no node is lost")
	}
	l.loseN2()
	if !l.c.replicas.awaitsLostLease(successor) {
		t.Error("the successor does not wait for the lease")
	}
	l.wait(tickPeriod + lease)
	if l.c.replicas.awaitsLostLease(successor) {
		t.Error("the successor waits after the end of the lease")
	}
}

func TestProgramRemovedBeforeLossIsNoticed(t *testing.T) {
	for _, outlivesRemoval := range []bool{false, true} {
		l := operation(t, "", nil)
		offer := process.ReplicatedProgram{Group: "billing", Program: "billing"}
		offer.Count = 1
		for _, nick := range []string{"n2", "n3"} {
			l.delta(nick, Delta{Replicas: &ReplicaReport{Programs: []process.ReplicatedProgram{offer}}})
		}
		l.wait(time.Second)
		l.delta("n3", Delta{Replicas: &ReplicaReport{Withdrawn: []process.Namespec{offer.Name()}}})
		if outlivesRemoval {
			l.tickAfter(time.Second, "n2")
		}
		l.loseN2()
		if isKnown := l.c.View().Program(offer.Name()) != nil; isKnown != outlivesRemoval {
			t.Errorf("n2 has outlived the removal: %t, but the program is known: %t", outlivesRemoval, isKnown)
		}
	}
}
