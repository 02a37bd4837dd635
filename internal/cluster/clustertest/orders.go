package clustertest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// orderDelay returns how long a command takes to reach its target node. If Config.OrderTime is set, the
// commands from one node to another queue up and arrive one after the other.
func (n *Node) orderDelay(o cluster.Order, to *Node) time.Duration {
	w := n.w
	way := w.delay()
	if w.cfg.OrderTime == 0 {
		return way
	}
	at := max(n.lastOrderAt[to.index], w.now+way) + w.between(0, w.cfg.OrderTime)
	n.lastOrderAt[to.index] = at
	key := placement{Namespec: o.Namespec, on: o.To}
	n.inTransit[key]++
	w.after(at-w.now, func() { n.inTransit[key]-- })
	return at - w.now
}

// drawOrderTime returns a random Config.OrderTime for a quarter of the scenarios, and 0 for the rest.
func drawOrderTime(rnd *rand.Rand) time.Duration {
	if rnd.IntN(4) > 0 {
		return 0
	}
	return time.Duration(1+rnd.IntN(300)) * time.Millisecond
}

// checkDelivered checks that the cluster does not give up on a command that is still in transit. The check
// applies only to scenarios without lost nodes.
func (n *Node) checkDelivered(s cluster.Share) {
	f := s.Delta.Forced
	if !n.w.isCalm || f == nil || f.State == process.Unknown {
		return
	}
	for _, m := range n.w.nodes {
		if n.inTransit[placement{Namespec: f.Namespec, on: m.id.Identifier}] > 0 {
			n.w.violate("%s gives %s up, whose order has yet to come to %s: %s", n.id.Nick, f.Namespec, m.id.Nick,
				f.Reason)
		}
	}
}

// ManyProcesses is a scenario with an application of up to 200 processes, on nodes that handle each command
// slowly. No faults occur, so all processes must start and stop, regardless of their number.
type ManyProcesses struct {
	Seed  uint64
	Quiet bool
	// Upgrades has the same meaning as Sim.Upgrades.
	Upgrades int
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s ManyProcesses) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 6))
	set, problems := rules.Parse("crowd.xml",
		[]byte(`<root><application name="crowd"><programs><program pattern="p"/></programs></application></root>`))
	if len(problems) > 0 {
		return nil, fmt.Errorf("%v", problems)
	}
	cfg := Config{
		Seed:      s.Seed,
		Nodes:     []string{"n1", "n2", "n3"}[:1+rnd.IntN(3)],
		OrderTime: time.Duration(1+rnd.IntN(600)) * time.Millisecond,
		Core: cluster.Config{
			Rules:          set,
			Strict:         true,
			SyncTimeout:    15 * time.Second,
			Conciliation:   rules.Senicide,
			BatchThreshold: 100,
		},
	}
	cfg.Core.Sync[rules.SyncStrict] = true
	count := 1 + rnd.IntN(200)
	for i := range count {
		p := Program{
			Group:        "crowd",
			Name:         fmt.Sprintf("p%03d", i),
			ProgramName:  "p",
			Index:        i,
			StartSecs:    rnd.IntN(3),
			StopDuration: time.Duration(rnd.IntN(3)) * time.Second,
		}
		cfg.Programs = append(cfg.Programs, p)
	}
	w := New(cfg)
	if s.Quiet {
		w.Quiet()
	}
	w.isCalm = true
	w.upgrades = s.Upgrades
	if err := bringUp(w, cfg.Nodes); err != nil {
		return w, err
	}
	strategy := rules.StartingStrategy(rnd.IntN(int(rules.Local)))
	for _, r := range []cluster.Request{
		cluster.StartProcesses{Strategy: strategy, Namespec: "crowd:*"},
		cluster.RestartProcesses{Strategy: strategy, Namespec: "crowd:*"},
		cluster.StopProcesses{Namespec: "crowd:*"},
	} {
		w.nodes[rnd.IntN(len(w.nodes))].SendRequest(r)
		w.Run(2*time.Duration(count)*cfg.OrderTime + 20*time.Second)
		_, stops := r.(cluster.StopProcesses)
		if err := cmp.Or(w.CheckSettled(), w.checkAllRunning(!stops)); err != nil {
			return w, fmt.Errorf("after %T of %d processes with %s for an order: %w", r, count, cfg.OrderTime, err)
		}
	}
	return w, nil
}

// checkAllRunning checks that each process runs exactly once if up is true, and that no process runs otherwise.
func (w *World) checkAllRunning(up bool) error {
	for _, p := range w.cfg.Programs {
		name := p.Group + ":" + p.Name
		if on := w.nodesRunning(name); len(on) != map[bool]int{true: 1}[up] {
			return fmt.Errorf("%s runs on %v", name, on)
		}
	}
	return nil
}
