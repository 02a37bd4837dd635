package cluster

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestOnlyChangedTopologiesAreCompared(t *testing.T) {
	c := operation(t, "", nil).c
	n2 := c.byID["n2"]
	check := func(wantAgreed bool, wantCompared ...string) {
		t.Helper()
		if got := identifiers(c.election.nodesToCompare()); !slices.Equal(got, wantCompared) {
			t.Errorf("the nodes to compare are %v, want %v", got, wantCompared)
		}
		if got := c.election.isTopologyAgreed(); got != wantAgreed {
			t.Errorf("isTopologyAgreed() = %v, want %v", got, wantAgreed)
		}
	}
	c.election.compareTopologies()
	n2.setSeenState(SeenInstance{Identifier: "n4", State: InstanceStopped})
	check(true)

	// n2 sees as many running nodes as before, but not the same ones.
	agreed := c.self.modes
	n2.setSeenState(SeenInstance{Identifier: "n3", State: InstanceStopped})
	n2.setSeenState(SeenInstance{Identifier: "n4", State: InstanceRunning})
	check(false, "n2")
	n2.setModes(agreed)
	check(true, "n2")

	// Now the local node does, while n2 reports nothing new.
	n4 := c.addDiscoveredNode(Identity{Identifier: "n4", Nick: "n4"})
	c.setInstance(c.byID["n3"], InstanceStopped)
	c.setInstance(n4, InstanceRunning)
	n4.setModes(c.self.modes)
	check(false, "n1", "n2", "n4")
}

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
