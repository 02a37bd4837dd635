package nodetest

import (
	"flag"
	"fmt"
	"os"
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
			t.Fatalf("-seed %d: %s\n%s", *first+n, violation, s.shrink(t))
		}
	}
}

// TestReplay prints the transcript of the scenario given by -seed.
func TestReplay(t *testing.T) {
	if *seed == 0 {
		t.Skip("for make sim SEED=42")
	}
	s := generateScenario(*seed)
	violation, transcript := s.play(t, false)
	fmt.Printf("%s\n%s\n", formatConfig(s.options, s.programs), transcript)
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

// TestRegressions plays scenarios that are too rare for TestSimulation to meet.
func TestRegressions(t *testing.T) {
	for name, seed := range map[string]uint64{
		"a kept dependency outlives its dependent":   940012091,
		"numprocs needs the name of an orphan":       940016212,
		"two rolling updates overlap":                940017814,
		"a start overtakes a rolling update":         950001042,
		"a stop overtakes the start of dependencies": 960007012,
		"a file changes again before a late restart": 970014265,
		"an interrupted update overrules a stop":     980014343,
		"a file changes during a slow exec":          990018110,
	} {
		t.Run(name, func(t *testing.T) {
			if violation, _ := generateScenario(seed).play(t, true); violation != "" {
				t.Errorf("-seed %d: %s", seed, violation)
			}
		})
	}
}
