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

// TestNeedsAgain replays seeds that once revealed a bug.
func TestNeedsAgain(t *testing.T) {
	for seed, what := range map[uint64]string{
		5026:      "two Masters meet again after a cut, each amid a long distribution: they do not outbid each other's term until it is over",
		100112:    "it comes up while the Master does not hear its node: the start is over all the same",
		201592:    "a node thaws and goes on with its start sequence, by what was hopeless when it was halted",
		206187:    "a program is restarted by its node at the moment when the cluster ends: it ends with its node",
		216514:    "a node thaws, finds that a program was started twice, and goes on when the copy that was to stay has failed",
		1013279:   "a stop is given up when the cluster ends, and a node that comes back tells of that program",
		4008864:   "a node comes back amid a distribution, and a broken program is tried in four rounds",
		200008751: "a node thaws and hears that the other copy of a program waits in vain, before its own copy has looked",
		203562:    "a program that was up is restarted by its node: the start sequence goes on",
	} {
		sim := Dependencies{Seed: seed, Quiet: true}.Faulty()
		if _, err := sim.Run(); err != nil {
			t.Errorf("%s: %v\n%s", what, err, shrink(sim))
		}
	}
}
