package clustertest

import (
	"strings"
	"testing"
)

// TestSimulationFreeze runs the Freeze scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationFreeze(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Freeze{Seed: *first + n, Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run Freeze -seeds 1 -first %d: %v\n%s", story.Seed, err,
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}
