package clustertest

import (
	"flag"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

var ordinaryStories = flag.Int("ordinary", 0, "number of stories of TestOrdinary; 0 means four for each of -seeds")

// TestOrdinary runs the Ordinary scenario. Its stories are short, so it plays more of them than the other simulations.
func TestOrdinary(t *testing.T) {
	t.Parallel()
	count := *ordinaryStories
	if count == 0 {
		count = 4 * *seeds
	}
	playStories(t, "Ordinary -ordinary 1", count, func(seed uint64, isQuiet bool) (*World, error) {
		return Ordinary{Seed: seed, Quiet: isQuiet}.Run()
	})
}

// TestRegressionsOrdinary plays the seeds that once revealed bugs.
func TestRegressionsOrdinary(t *testing.T) {
	for seed, about := range map[uint64]string{
		20270105100346: "a restart interrupts a step that the Master has started",
		20270105005560: "a restart interrupts a step that a drain waits for",
		20270105000954: "an inherited step exits while an earlier process fails over",
		20270105200365: "the host of web reboots during a restart whose migration fails",
		20270106002029: "the hosts of web and of the migration reboot during a restart, and the migration fails",
		20270107000322: "a stop overtakes two restarts on other nodes by 20 ms",
		20270105000839: "a restart finds no node for the migration, and the host of db returns",
		20270105204200: "a restart finds no node for the migration, and the drain ends",
		20270105210416: "web fails over while the migration prepares another host",
		20270108002601: "a second restart interrupts the migration, and the node of the first is shut down",
		20270108003726: "the same, before the migration has begun again",
	} {
		if _, err := (Ordinary{Seed: seed, Quiet: true}).Run(); err != nil {
			t.Errorf("%s: %v", about, err)
		}
	}
}

// TestSimulationNeighbors runs the Neighbors scenario.
func TestSimulationNeighbors(t *testing.T) {
	t.Parallel()
	playStories(t, "Neighbors -seeds 1", *seeds, func(seed uint64, isQuiet bool) (*World, error) {
		return Neighbors{Seed: seed, Quiet: isQuiet}.Run()
	})
}

// playStories plays count seeds. After a failure, it prints the flags that replay the story, and its transcript.
func playStories(t *testing.T, flags string, count int, play func(seed uint64, isQuiet bool) (*World, error)) {
	t.Helper()
	for n := range uint64(count) {
		seed := *first + n
		if _, err := play(seed, true); err != nil {
			transcript := ""
			if !storytest.IsBrief() {
				w, _ := play(seed, false)
				transcript = w.Transcript()
			}
			t.Fatalf("-run %s -first %d: %v\n%s", flags, seed, err, transcript)
		}
	}
}
