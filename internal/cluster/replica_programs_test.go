package cluster

import (
	"testing"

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
