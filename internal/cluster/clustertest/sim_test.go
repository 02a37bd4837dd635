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

	"github.com/supvisors/supvisors/rules"
)

var (
	seeds = flag.Int("seeds", 150, "number of random stories of each kind")
	first = flag.Uint64("first", 1, "the first seed of them")
	seed  = flag.Uint64("seed", 0, "replay this one story, with its transcript")
	nodes = flag.Int("nodes", 5, "size of the cluster of the replayed story; 0 draws it, with programs and rules")
)

// TestMain collects garbage less often: stories make much, and keep little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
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

// newSim returns a story: with the rules of sim_rules.xml on so many nodes, or with 0 all of it drawn from the seed.
func newSim(t testing.TB, nodes int, seed uint64) Sim {
	s := Sim{Nodes: nodes, Seed: seed, Length: 2 * time.Minute, Quiet: true}
	if nodes > 0 {
		s.Rules = simRules(t)
	} else {
		s.Nodes = 1 + int(seed*2654435761>>7%15)
	}
	return s
}

// TestSimulation plays random stories: with 3 and with 5 nodes, and with 1 to 15 nodes and rules that are drawn as well. A failure tells
// what of the story is needed for it; replay all of it with make sim SEED=N NODES=M.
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

// TestSimulationLarge plays random stories in which the nodes take each application and each cluster for a large one.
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

// TestSimulationAgain plays stories that have failed once.
func TestSimulationAgain(t *testing.T) {
	for _, story := range []struct {
		seed uint64
		size int
		what string
	}{
		{211223, 3, "a node that does not hear the Master is halted, and gets an old order when it goes on"},
		{214365, 0,
			"a client has a program started where the place is reserved for an application that stays together"},
		{219041, 0, "a program ends elsewhere while its application, which stays together, starts"},
		{2002677, 0, "a program still stops when a node is reserved for its application"},
		{1028481, 3, "a node that was asked for a restart begins to end, and refuses its own order to start"},
		{1007309, 0, "a stream loses two ticks in a row"},
		{2000062, 3,
			"a node is lost when its order to stop for a restart has reached the Master, and its stream has not"},
	} {
		if _, err := newSim(t, story.size, story.seed).Run(); err != nil {
			t.Errorf("-seed %d -nodes %d: %s: %v", story.seed, story.size, story.what, err)
		}
	}
}

// shrink tells what of a story is needed for its failure, unless -short is set.
func shrink(sim Sim) string {
	if testing.Short() {
		return ""
	}
	return sim.Shrink()
}

// TestReplay prints the transcript of the story given by -seed.
func TestReplay(t *testing.T) {
	if *seed == 0 {
		t.Skip("for make sim SEED=42")
	}
	sim := newSim(t, *nodes, *seed)
	sim.Quiet = false
	w, err := sim.Run()
	fmt.Print(w.Transcript())
	if err != nil {
		t.Fatal(err)
	}
}

// TestSameSeedSameTranscript plays some stories twice.
func TestSameSeedSameTranscript(t *testing.T) {
	for s := uint64(1); s <= 20; s++ {
		sim := newSim(t, 5*int(s%2), s)
		sim.Quiet = false
		first, _ := sim.Run()
		second, _ := sim.Run()
		if first.Transcript() != second.Transcript() {
			t.Fatalf("seed %d: the transcripts differ", s)
		}
	}
}

// TestUpgradesChangeNothing plays stories in which nodes go on, again and again, with what they have saved: nobody can tell.
func TestUpgradesChangeNothing(t *testing.T) {
	for s := uint64(1); s <= 50; s++ {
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

// BenchmarkSimulation plays one story of five nodes.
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
