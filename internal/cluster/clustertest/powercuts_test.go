package clustertest

import (
	"strings"
	"testing"
)

// TestSimulationPowerCuts runs the PowerCuts scenario with many seeds. A failure message shows how to replay
// the seed.
func TestSimulationPowerCuts(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds+2) / 3 { // A story has six cold starts, so a third of the seeds suffices.
		story := PowerCuts{Seed: *first + n, Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run PowerCuts -seeds 1 -first %d: %v\n%s", story.Seed, err,
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}
