package clustertest

import (
	"fmt"
	"strings"
	"testing"
)

// TestSimulationNeeds runs the Dependencies scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationNeeds(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Dependencies{Seed: *first + n, Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatal(fmt.Sprintf("-run Needs -seeds 1 -first %d: %v\n", story.Seed, err) +
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
		sim := Dependencies{Seed: *first + n, Quiet: true}.Faulty()
		if _, err := sim.Run(); err != nil {
			t.Fatalf("-run Needs -seeds 1 -first %d, with faults: %v\n%s", sim.Seed, err, shrink(sim))
		}
	}
}
