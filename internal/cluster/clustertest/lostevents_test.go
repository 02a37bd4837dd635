package clustertest

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/rules"
)

// TestLostEvents checks that the cluster recovers by itself after a core or its peers have missed process
// events.
func TestLostEvents(t *testing.T) {
	for n := range uint64(*seeds) / 4 {
		s := newSim(t, 2+int(n%3), *first+n)
		p, rnd := s.plan(), rand.New(rand.NewPCG(s.Seed, 9))
		nick, core := pick(rnd, p.cfg.Nodes...), rnd.IntN(2) == 0
		name := pick(rnd, "shop:db", "shop:web", "loose:loose")
		// An unreported start may create a conflict, so every node needs an automatic conciliation strategy.
		for _, cfg := range append(slices.Collect(maps.Values(p.cfg.Overrides)), &p.cfg.Core) {
			cfg.Conciliation = rules.Senicide
		}
		p.last = action{}
		w, err := p.play(nil, true)
		if err == nil {
			err = w.LoseEvents(w.Node(nick), name, core)
		}
		if err != nil {
			t.Fatalf("-first %d: %v", s.Seed, err)
		}
	}
}
