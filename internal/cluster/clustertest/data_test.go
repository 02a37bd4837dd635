package clustertest

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationData runs the Data scenario. With -seeds 1, it prints the transcript.
func TestSimulationData(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		w, err := Data{Story: &storytest.Choices{Seed: *first + n}, Quiet: *seeds > 1}.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Fatalf("-seeds 1 -first %d: %v", *first+n, err)
		}
	}
}

// TestPlantedInData is like TestPlanted, for the rules of sticky apps.
func TestPlantedInData(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault: "replaced data is not set aside",
			File:  "internal/cluster/sticky/mark.go", Fix: "return SetAside", Without: "return Unmark",
			Test: "TestSimulationData", Violation: "acknowledged write is lost",
		},
		{
			Fault: "a data node starts the app before it has installed the data",
			File:  "internal/cluster/sticky/decide.go",
			Fix:   "m.Live.Is(best) && !m.IsHeld", Without: "!m.Live.IsZero() && !m.IsHeld",
			Test: "TestSimulationData", Violation: "on outdated data",
		},
		{
			Fault: "the target of an interrupted move takes over from a source that it cannot reach",
			File:  "internal/cluster/sticky/decide.go",
			Fix:   "if best.Node == \"\" {",
			Without: `for _, node := range nodes {
				if _, ok := marks[best.Node]; !ok && marks[node].Staged.Beats(best) {
					best = marks[node].Staged
				}
			}
			if best.Node == "" {`,
			Test: "TestSimulationData", Violation: "runs twice",
		},
		{
			Fault: "an older disk catches up with a newer copy by sending copies to another node",
			File:  "internal/cluster/sticky/counter.go", Fix: "next[receiver]++", Without: `next[""]++`,
			Test: "TestSimulationData", Violation: "has not recovered on the older disk",
		},
		{
			Fault: "an interrupted copy is taken for an older disk",
			File:  "internal/cluster/sticky/counter.go", Fix: "c[receiver] < count", Without: "c[receiver] != count",
			Test: "TestSimulationData", Violation: "has not recovered on the older disk",
		},
	})
}
