package nodetest

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

var (
	seeds = flag.Int("seeds", 150, "number of random stories")
	first = flag.Uint64("first", 1, "the first seed of them")
	seed  = flag.Uint64("seed", 0, "replay this one story, with its transcript")
)

// TestSimulation plays random scenarios. Unless -brief is set, a failure is reported with a minimized scenario.
func TestSimulation(t *testing.T) {
	for n := range uint64(*seeds) {
		s := generateScenario(*first + n)
		if violation, _ := s.play(t, true); violation != "" {
			if storytest.IsBrief() {
				t.Fatalf("-seed %d: %s", *first+n, violation)
			}
			t.Fatalf("-seed %d: %s\n%s", *first+n, violation, s.shrink(t).report(t))
		}
	}
}

// TestReplay prints the transcript of the scenario given by -seed.
func TestReplay(t *testing.T) {
	if *seed == 0 {
		t.Skip("for make nightly ONLY=sim SEED=42")
	}
	s := generateScenario(*seed)
	violation, transcript := s.play(t, false)
	fmt.Printf("%s\n%s\n", storytest.Format(s), transcript)
	if violation != "" {
		t.Fatal(violation)
	}
}

// TestMain runs all goroutines on one processor, so that each scenario is reproducible.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	storytest.ParseFlags(seeds)
	os.Exit(m.Run())
}

// TestRegressions plays the stored scenarios: those that once failed, and those that reveal the planted bugs.
func TestRegressions(t *testing.T) {
	storytest.Each(t, "testdata/stories", func(t *testing.T, s *scenario) {
		if violation, _ := s.play(t, true); violation != "" {
			t.Fatalf("stored story: %s\n%s", violation, s.report(t))
		}
	})
}

func TestStoredFormIsComplete(t *testing.T) {
	for seed := range uint64(50) {
		want := generateScenario(seed)
		got, err := storytest.Parse[scenario](storytest.Format(want))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: got %+v, %v, want %+v", seed, got, err, want)
		}
	}
}
