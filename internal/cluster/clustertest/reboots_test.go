package clustertest

import (
	"strings"
	"testing"
)

// An update removes worker_1 from the Master's list at the moment at which the Master assigns worker_2 to a node.
func TestAssignmentDuringUpdate(t *testing.T) {
	if _, err := (Reboots{Seed: 20270104000915, Quiet: true}).Run(); err != nil {
		t.Error(err)
	}
}

// TestSimulationReboots runs the Reboots scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationReboots(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Reboots{Seed: *first + n, Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run Reboots -seeds 1 -first %d: %v\n%s", story.Seed, err,
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}
