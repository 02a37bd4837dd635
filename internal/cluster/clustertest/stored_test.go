package clustertest

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestRegressions plays the stored plans of the Sim scenario, which once revealed bugs.
func TestRegressions(t *testing.T) {
	storytest.Each(t, "testdata/stories", func(t *testing.T, s *storedPlan) {
		if _, err := s.plan().play(s.Actions, true); err != nil {
			w, _ := s.plan().play(s.Actions, false)
			t.Fatalf("stored story: %v\n%s\n%s", err, s.About, w.Transcript())
		}
	})
}

func TestStoredFormIsComplete(t *testing.T) {
	for seed := range uint64(storytest.Count(20)) {
		for _, sim := range []Sim{newSim(t, 3*int(seed%2), seed), Dependencies{Seed: seed}.Faulty()} {
			p := sim.plan()
			s, err := storytest.Parse[storedPlan](storytest.Format(p.stored()))
			if err != nil {
				t.Fatal(err)
			}
			want, _ := p.play(p.acts, false)
			got, _ := s.plan().play(s.Actions, false)
			if got.Transcript() != want.Transcript() {
				t.Fatalf("seed %d: the stored story has another transcript", seed)
			}
		}
	}
}
