package clustertest

import (
	"fmt"
	"strings"
	"testing"
)

// TestSimulationOdd runs the Misconfigured scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationOdd(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Misconfigured{Seed: *first + n, Rules: simRules(t), Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatal(fmt.Sprintf("-run Odd -seeds 1 -first %d: %v\n", story.Seed, err) +
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}

// TestOddAgain replays a seed in which the Master's stream breaks, and the Master fails a process over half a
// second before the last node notices the broken stream.
func TestOddAgain(t *testing.T) {
	if _, err := (Misconfigured{Seed: 3055207, Rules: simRules(t), Quiet: true}).Run(); err != nil {
		t.Error(err)
	}
}
