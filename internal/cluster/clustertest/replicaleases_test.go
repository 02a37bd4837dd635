package clustertest

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationExclusiveReplicas plays a tenth of the seeds, because its stories vary little.
func TestSimulationExclusiveReplicas(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds+9) / 10 {
		s := Replicas{Story: &storytest.Choices{Seed: *first + n}, Rules: simRules(t), Quiet: *seeds > 1}
		w, err := s.RunWithLeases()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Fatalf("-seeds 1 -first %d: %v", *first+n, err)
		}
	}
}
