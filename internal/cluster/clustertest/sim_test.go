package clustertest

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

var (
	seeds = flag.Int("seeds", 150, "number of random stories of each kind")
	first = flag.Uint64("first", 1, "the first seed of them")
	seed  = flag.Uint64("seed", 0, "replay this one story, with its transcript")
	nodes = flag.Int("nodes", 5, "size of the cluster of the replayed story; 0 draws it, with programs and rules")
)

// TestMain makes garbage collection less frequent, because the simulations allocate a lot but retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	storytest.ParseFlags(seeds)
	os.Exit(m.Run())
}

func simRules(t testing.TB) *rules.Set {
	t.Helper()
	set, problems := simRulesOnce()
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	return set
}

var simRulesOnce = sync.OnceValues(func() (*rules.Set, []rules.Problem) {
	return rules.Load([]string{"testdata/sim_rules.xml"})
})

// newSim returns a scenario with the given number of nodes and the rules in sim_rules.xml. If nodes is 0, the
// seed determines the number of nodes, the programs and the rules.
func newSim(t testing.TB, nodes int, seed uint64) Sim {
	s := Sim{Nodes: nodes, Seed: seed, Length: 2 * time.Minute, Quiet: true}
	if nodes > 0 {
		text, err := os.ReadFile("testdata/sim_rules.xml")
		if err != nil {
			t.Fatal(err)
		}
		s.Rules = string(text)
	} else {
		s.Nodes = 1 + int(seed*2654435761>>7%15)
	}
	return s
}

// TestSimulation runs random scenarios with 3 nodes, with 5 nodes, and with 1 to 15 nodes and random rules. A
// failure message lists the actions that are needed to reproduce it. To replay the whole run, use make nightly ONLY=sim
// SEED=N NODES=M.
func TestSimulation(t *testing.T) {
	for _, size := range []int{3, 5, 0} {
		t.Run(fmt.Sprintf("%d_nodes", size), func(t *testing.T) {
			t.Parallel()
			for n := range uint64(*seeds) {
				sim := newSim(t, size, *first+n)
				if _, err := sim.Run(); err != nil {
					t.Fatalf("-seed %d -nodes %d: %v\n%s", sim.Seed, size, err, shrink(sim))
				}
			}
		})
	}
}

// TestSimulationLarge runs random scenarios in which the nodes use their code paths for large applications and
// clusters.
func TestSimulationLarge(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		seed := *first + n
		sim := newSim(t, 5*int(seed%2), seed)
		sim.Many, sim.Upgrades = 1, 29
		if _, err := sim.Run(); err != nil {
			t.Fatalf("-first %d: %v\n%s", seed, err, shrink(sim))
		}
	}
}

// shrink returns the reduced form of a failing scenario, or "" if -brief is set.
func shrink(sim Sim) string {
	if storytest.IsBrief() {
		return ""
	}
	return sim.Shrink()
}

// TestReplay prints the transcript of the scenario that the flag -seed selects.
func TestReplay(t *testing.T) {
	if *seed == 0 {
		t.Skip("for make nightly ONLY=sim SEED=42")
	}
	sim := newSim(t, *nodes, *seed)
	sim.Quiet = false
	w, err := sim.Run()
	fmt.Print(w.Transcript())
	if err != nil {
		t.Fatal(err)
	}
}

// TestSameSeedSameTranscript checks that the simulation is deterministic, by running some seeds twice.
func TestSameSeedSameTranscript(t *testing.T) {
	for s := uint64(1); s <= uint64(storytest.Count(20)); s++ {
		sim := newSim(t, 5*int(s%2), s)
		sim.Quiet = false
		first, _ := sim.Run()
		second, _ := sim.Run()
		if first.Transcript() != second.Transcript() {
			t.Fatalf("seed %d: the transcripts differ", s)
		}
	}
}

// TestUpgradesChangeNothing checks that repeatedly saving and restoring the cores does not change the
// transcript.
func TestUpgradesChangeNothing(t *testing.T) {
	for s := uint64(1); s <= uint64(storytest.Count(50)); s++ {
		sim := newSim(t, 5*int(s%2), s)
		sim.Quiet = false
		without, _ := sim.Run()
		sim.Upgrades = 29
		with, _ := sim.Run()
		a, b := strings.Split(without.Transcript(), "\n"), strings.Split(with.Transcript(), "\n")
		for i := range a {
			if i == len(b) || a[i] != b[i] {
				t.Fatalf("seed %d: instead of\n%s\nthere is\n%s", s, a[i], strings.Join(b[i:min(i+3, len(b))], "\n"))
			}
		}
	}
}

// BenchmarkSimulation measures one random scenario with five nodes.
func BenchmarkSimulation(b *testing.B) {
	steps := 0
	for i := range b.N {
		w, err := newSim(b, 5, uint64(i+1)).Run()
		if err != nil {
			b.Fatal(err)
		}
		steps += w.Steps
	}
	b.ReportMetric(float64(steps)/b.Elapsed().Seconds(), "steps/s")
}
