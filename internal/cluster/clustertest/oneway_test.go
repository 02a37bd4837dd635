package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestSimulationOneWay simulates links that work in one direction. Either some nodes can connect to no peer, or the
// Master cannot connect to one. No node may follow a Master that does not hear it, and the healthy nodes must keep their
// processes.
func TestSimulationOneWay(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		if _, err := playOneWay(t, *first+n, true); err != nil {
			w, _ := playOneWay(t, *first+n, false)
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run OneWay -seeds 1 -first %d: %v\n%s", *first+n, err,
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}

func playOneWay(t *testing.T, seed uint64, quiet bool) (*World, error) {
	rnd := rand.New(rand.NewPCG(seed, 32))
	core := cluster.Config{Rules: simRules(t), SyncTimeout: 15 * time.Second, Conciliation: rules.Infanticide}
	core.Sync[rules.SyncTimeout] = true
	cfg := Config{Seed: seed, Programs: misconfiguredPrograms, Core: core}
	for i := range 2 + rnd.IntN(4) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprint("n", i+1))
	}
	w := New(cfg)
	w.quiet = quiet
	w.quietTime = quietTime
	w.upgrades = pick(rnd, 0, 7)
	w.repair()

	// Two nodes stay healthy if there are more than two. They need not be a majority.
	shuffled := slices.Clone(w.nodes)
	rnd.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	deaf := shuffled[:1+rnd.IntN(max(1, len(shuffled)-2))]
	master := w.master()
	keepsMaster := !slices.Contains(deaf, master)
	if len(w.nodes) > 2 && keepsMaster && rnd.IntN(4) == 0 {
		master.CutLink(deaf[0])
		deaf, keepsMaster = nil, false
	}
	healthy := shuffled[len(deaf):]
	before := runningPIDs(healthy)
	for _, n := range deaf {
		n.Deafen(rnd.IntN(2) == 0)
	}
	w.Run(90 * time.Second)
	if err := checkSide(healthy, before); err != nil {
		return w, err
	}
	if keepsMaster && master.modes.Master != master.id.Identifier {
		return w, fmt.Errorf("the healthy Master %s was replaced by %q", master.label, master.modes.Master)
	}
	w.onStateChange = func() { w.violate("a process starts or stops although the links have not changed") }
	w.Run(time.Minute)
	w.onStateChange = nil
	w.RestoreLinks()
	w.Run(time.Minute)
	return w, w.CheckSettled()
}

func runningPIDs(nodes []*Node) map[*child]int {
	pids := map[*child]int{}
	for _, n := range nodes {
		for _, ch := range n.procs {
			if ch.info.State == process.Running {
				pids[ch] = ch.info.PID
			}
		}
	}
	return pids
}

// checkSide checks that the nodes work under one Master that hears them, and still run the given children.
func checkSide(side []*Node, pids map[*child]int) error {
	for _, n := range side {
		if n.modes.State != cluster.Operation || n.modes.Master != side[0].modes.Master {
			return fmt.Errorf("%s is in %s with the Master %q", n.label, n.modes.State, n.modes.Master)
		}
		if master := n.w.find(n.modes.Master); master.isCutFrom(n) {
			return fmt.Errorf("%s follows %s, which does not hear it", n.label, master.label)
		}
	}
	for ch, pid := range pids {
		if ch.info.PID != pid {
			return fmt.Errorf("a healthy node has stopped %s", ch.info.Namespec())
		}
	}
	return nil
}

func TestDeafNodeTakesNoReplicas(t *testing.T) {
	l := newReplicaLab(t)
	l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	healthy := l.w.nodes[:2]
	before := runningPIDs(healthy)
	l.maySplit = true
	l.w.Node("n3").Deafen(true)
	l.w.Run(2 * time.Minute)
	if err := checkSide(healthy, before); err != nil {
		t.Error(err)
	}
	if got := len(runningPIDs(healthy)); got != 3 {
		t.Errorf("the healthy nodes run %d replicas, want 3", got)
	}
	l.w.RestoreLinks()
	l.wait()
	if got := len(runningPIDs(l.w.nodes)); got != 3 {
		t.Errorf("after the repair, %d replicas run, want 3", got)
	}
}
