package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// Freeze is a scenario for programs with the partition_policy FREEZE. The network is partitioned repeatedly,
// even during a start or a drain. Meanwhile programs crash, Masters are lost, and nodes return without their
// saved state. No user starts a process, so no program may ever run twice.
type Freeze struct {
	Seed  uint64
	Quiet bool
}

var frozenPrograms = []Program{
	{Group: "ice", Name: "db", StartSecs: 1, StopDuration: time.Second},
	{Group: "ice", Name: "web", StartSecs: 2},
}

func frozenRules(rnd *rand.Rand) *rules.Set {
	text := `<application name="ice">` + element("start_sequence", 1) + element("partition_policy", rules.Freeze) +
		element("starting_strategy", pick(rnd, rules.Config, rules.LessLoaded, rules.MostLoaded)) +
		element("distribution", pick(rnd, rules.AllInstances, rules.AllInstances, rules.SingleInstance)) + "<programs>"
	for _, p := range frozenPrograms {
		text += fmt.Sprintf("<program name=%q>%s%s%s</program>", p.Name, element("start_sequence", 1+rnd.IntN(2)),
			element("expected_loading", 10),
			element("running_failure_strategy",
				pick(rnd, rules.RunningFailureRestartProcess, rules.RunningFailureRestartApplication)))
	}
	return lazyRules(text + "</programs></application>")()
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Freeze) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 11))
	cfg := Config{
		Seed:     s.Seed,
		Programs: frozenPrograms,
		Core:     cluster.Config{Rules: frozenRules(rnd), Strict: true, SyncTimeout: 15 * time.Second},
	}
	cfg.Core.Sync[rules.SyncTimeout] = true
	for i := range 3 + rnd.IntN(3) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	w := New(cfg)
	w.quiet = s.Quiet
	w.quietTime = quietTime
	w.upgrades = pick(rnd, 0, 29)
	w.repair()
	for range 4 {
		w.breakNetwork(rnd)
		w.repair()
		if err := w.CheckSettled(); err != nil {
			return w, err
		}
		for _, p := range frozenPrograms {
			if up := w.nodesRunning(p.Group + ":" + p.Name); len(up) != 1 {
				return w, fmt.Errorf("%s runs on %v after the network has healed", p.Name, up)
			}
		}
	}
	return w, nil
}

// breakNetwork partitions the cluster, and injects further faults on each side of the partition.
func (w *World) breakNetwork(rnd *rand.Rand) {
	disturb := func() {
		name := pick(rnd, "ice:db", "ice:web")
		for _, nick := range w.nodesRunning(name) {
			if n := w.Node(nick); rnd.IntN(2) == 0 {
				n.SetAvailability(cluster.Draining)
			} else if n.processView(name).Rules.RunningFailure == rules.RunningFailureRestartApplication {
				n.Crash(name)
			}
		}
	}
	disturb()
	w.Run(time.Millisecond << rnd.IntN(14))
	sides := split(rnd, w.cfg.Nodes)
	w.Partition(sides...)
	w.Run(20 * time.Second)
	disturb()
	w.Run(20 * time.Second)
	side := pick(rnd, sides...)
	if rnd.IntN(2) == 0 { // After a restart, the nodes must read the frozen processes from disk.
		for _, nick := range side {
			w.Node(nick).Kill()
		}
		for _, nick := range side {
			w.Run(time.Duration(rnd.IntN(10)) * time.Second)
			w.Node(nick).Start()
		}
		w.Run(40 * time.Second)
	} else if len(side) > 1 {
		// Each node loses its list of frozen processes, and must learn the list from its peers.
		for _, nick := range side {
			w.Node(nick).Kill()
			w.Node(nick).savedFrozen = nil
			w.Run(time.Duration(rnd.IntN(10)) * time.Second)
			w.Node(nick).Start()
			w.Run(30 * time.Second)
		}
	}
}

// checkFrozen checks that the cluster never automatically starts a process with the policy FREEZE while the
// process runs on another node.
func (n *Node) checkFrozen(o cluster.Order) {
	if o.Action != cluster.StartProcess || o.Cause.Kind == cluster.ByRequest ||
		n.cfg.Rules.Program(o.Namespec.Group, o.Namespec.Process).Partition != rules.Freeze {
		return
	}
	if up := n.w.nodesRunning(o.Namespec.String()); slices.ContainsFunc(up,
		func(on string) bool { return on != n.w.find(o.To).label }) {
		n.w.violate("%s starts the frozen %s while it runs on %v", n.label, o.Namespec, up)
	}
}
