package clustertest

import (
	"strings"
	"testing"
)

// TestSimulationDesired runs the Desired scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationDesired(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Desired{Seed: *first + n, Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run Desired -seeds 1 -first %d: %v\n%s", story.Seed, err,
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}
