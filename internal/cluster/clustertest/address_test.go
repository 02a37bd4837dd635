package clustertest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// TestSimulationUnreached simulates a node that can connect to its peers but accepts no connections. The peers
// must continue without the node. The node must detect this, and give up the processes that the peers have
// restarted.
func TestSimulationUnreached(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		if _, err := playUnreached(t, *first+n, true); err != nil {
			w, _ := playUnreached(t, *first+n, false)
			lines := strings.Split(w.Transcript(), "\n")
			t.Fatalf("-run Unreached -seeds 1 -first %d: %v\n%s", *first+n, err,
				strings.Join(lines[max(0, len(lines)-80):], "\n"))
		}
	}
}

func playUnreached(t *testing.T, seed uint64, quiet bool) (*World, error) {
	rnd := rand.New(rand.NewPCG(seed, 11))
	cfg := Config{
		Seed:     seed,
		Programs: misconfiguredPrograms,
		Core: cluster.Config{Rules: simRules(t), Strict: true, SyncTimeout: 15 * time.Second,
			Conciliation: []rules.ConciliationStrategy{rules.Senicide, rules.Infanticide,
				rules.ConciliationStop}[rnd.IntN(3)]},
	}
	cfg.Core.Sync[rules.SyncTimeout] = true
	for i := range 3 + rnd.IntN(3) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	w := New(cfg)
	if quiet {
		w.Quiet()
	}
	for _, n := range w.nodes {
		w.after(time.Duration(rnd.IntN(2000))*time.Millisecond, n.Start)
	}
	w.Run(time.Minute)
	hidden := pick(rnd, w.nodes...)
	hidden.Hide(true)
	w.Run(90 * time.Second)
	master := ""
	for _, n := range w.nodes {
		m := n.core.View().Self.Modes
		if m.State != cluster.Operation || m.Master == hidden.id.Identifier || master != "" && m.Master != master {
			return w, fmt.Errorf("%s is in %s with Master %q", n.label, m.State, m.Master)
		}
		master = m.Master
	}
	if hidden.core.View().Self.Problem == "" {
		return w, fmt.Errorf("%s does not know that nobody reaches it", hidden.label)
	}
	if up := w.nodesRunning("shop:db"); len(up) != 1 || up[0] == hidden.label {
		return w, fmt.Errorf("shop:db runs on %v", up)
	}
	hidden.Hide(false)
	w.Run(time.Minute)
	return w, w.CheckSettled()
}
