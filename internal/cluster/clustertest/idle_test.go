package clustertest

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// TestRestLasts checks that RunUntilIdle does not return too early: nothing may happen if the simulation
// continues.
func TestRestLasts(t *testing.T) {
	slowtest.SkipIfShort(t)
	for s := uint64(1); s <= 40; s++ {
		sim := newSim(t, 5*int(s%2), s)
		if s%4 == 0 {
			sim = Dependencies{Seed: s, Quiet: true}.Faulty()
		}
		p := sim.plan()
		p.last = action{}
		w, err := p.play(p.acts, true)
		if err != nil {
			t.Fatal(err)
		}
		var before [][]*cluster.ApplicationView
		for _, n := range w.liveNodes() {
			before = append(before, n.core.View().Applications)
		}
		w.Run(5 * time.Minute)
		for i, n := range w.liveNodes() {
			if !slices.Equal(before[i], n.core.View().Applications) {
				t.Errorf("seed %d: %s went on after it was at rest", s, n.label)
			}
		}
	}
}
