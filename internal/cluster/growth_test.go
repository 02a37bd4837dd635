package cluster

import (
	"slices"
	"testing"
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
