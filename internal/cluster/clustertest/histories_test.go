package clustertest

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationHistories runs the Histories scenario. With -seeds 1, it prints the transcript.
func TestSimulationHistories(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		s := Histories{Story: &storytest.Choices{Seed: *first + n}, Quiet: *seeds > 1}
		w, err := s.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Errorf("-seeds 1 -first %d: %v\nThe story, for testdata/stories/histories:\n%s", *first+n, err, s.Story)
		}
		if t.Failed() && storytest.IsBrief() {
			return
		}
	}
}

// TestRegressionsHistories plays the stored stories, which once revealed bugs.
func TestRegressionsHistories(t *testing.T) {
	storytest.Replay(t, "testdata/stories/histories", func(t *testing.T, story *storytest.Choices) error {
		_, err := Histories{Story: story, Quiet: true}.Run()
		return err
	})
}

func TestHistoriesAreDeterministic(t *testing.T) {
	for seed := range uint64(storytest.Count(10)) {
		one, _ := Histories{Story: &storytest.Choices{Seed: seed}}.Run()
		other, _ := Histories{Story: &storytest.Choices{Seed: seed}}.Run()
		if one.Transcript() != other.Transcript() {
			t.Fatalf("seed %d: the transcripts differ", seed)
		}
	}
}

// TestPlantedInHistories is like TestPlanted, with one bug for each invariant of the Histories scenario.
func TestPlantedInHistories(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:   "the side of a split with more deploys wins, and not the one with the later command",
			File:    "internal/apps/rollout/order.go",
			Fix:     "cmp.Compare(r.commandClock(), o.commandClock())",
			Without: "0",
			Test:    "TestSimulationHistories", Violation: "undone without a later one",
		},
		{
			Fault:   "a server brings its app into a cluster, but not the app's count and stops",
			File:    "internal/cluster/settings_adoption.go",
			Fix:     "return !wouldErase &&",
			Without: "return r.Kind == settings.Secret && !wouldErase &&",
			Test:    "TestSimulationHistories", Violation: "has not kept its settings",
		},
	})
}
