package clustertest

import (
	"fmt"
	"strings"
	"testing"
)

// TestSimulationOdd plays stories of clusters that are configured and wired in odd ways. A failure tells how to play it again.
func TestSimulationOdd(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Odd{Seed: *first + n, Rules: simRules(t), Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatal(fmt.Sprintf("-run Odd -seeds 1 -first %d: %v\n", story.Seed, err) +
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}

// TestOddAgain: the Master is no longer heard, and repairs a loss half a second before the last node notices that.
func TestOddAgain(t *testing.T) {
	if _, err := (Odd{Seed: 3055207, Rules: simRules(t), Quiet: true}).Run(); err != nil {
		t.Error(err)
	}
}
