package clustertest

import (
	"fmt"
	"testing"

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

func TestHistoriesAreDeterministic(t *testing.T) {
	for seed := range uint64(storytest.Count(10)) {
		one, _ := Histories{Story: &storytest.Choices{Seed: seed}}.Run()
		other, _ := Histories{Story: &storytest.Choices{Seed: seed}}.Run()
		if one.Transcript() != other.Transcript() {
			t.Fatalf("seed %d: the transcripts differ", seed)
		}
	}
}
