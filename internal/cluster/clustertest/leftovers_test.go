package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// shopRules describes the rules of an application with the ordinaryPrograms, all of which are required.
type shopRules struct {
	nodes        string
	strategy     rules.RunningFailureStrategy
	distribution rules.Distribution
	conciliation rules.ConciliationStrategy
}

// start returns a cluster of three nodes in which the application runs.
func (s shopRules) start(t *testing.T) *World {
	t.Helper()
	program := func(name string, sequence int, extra string) string {
		return requiredProgram(name, sequence, s.nodes, extra)
	}
	strategy := element("running_failure_strategy", s.strategy)
	text := `<application name="shop">` + element("start_sequence", 1) + element("distribution", s.distribution) +
		element("identifiers", s.nodes) + "<programs>" + program("db", 1, strategy) +
		program("migrate", 2, element("wait_exit", true)) + program("web", 3, strategy) + "</programs></application>"
	return startShop(t, text, s.conciliation)
}

// requiredProgram returns the rules of a required program. extra holds further elements.
func requiredProgram(name string, sequence int, nodes, extra string) string {
	return fmt.Sprintf("<program name=%q>%s%s%s%s</program>", name, element("start_sequence", sequence),
		element("identifiers", nodes), element("required", true), extra)
}

// startShop returns a cluster of three nodes in which ordinaryPrograms run under the rules in text.
func startShop(t *testing.T, text string, conciliation rules.ConciliationStrategy) *World {
	t.Helper()
	core := cluster.Config{Rules: lazyRules(text)(), Strict: true, Conciliation: conciliation}
	core.Sync[rules.SyncStrict] = true
	w := New(Config{Seed: 1, Core: core, Nodes: []string{"n1", "n2", "n3"}, Programs: ordinaryPrograms})
	w.quietTime = quietTime
	w.repair()
	wantCopies(t, w, 1)
	return w
}

// wantCopies checks on how many nodes each service runs.
func wantCopies(t *testing.T, w *World, want int) {
	t.Helper()
	for _, name := range []string{"shop:db", "shop:web"} {
		if nodes := w.nodesRunning(name); len(nodes) != want || w.Violation != "" {
			t.Fatalf("%s runs on %v, want %d copies; violation %q\n%s", name, nodes, want, w.Violation, w.Transcript())
		}
	}
}

func TestKilledDaemonCountsAsReboot(t *testing.T) {
	t.Parallel()
	for _, strategy := range []rules.RunningFailureStrategy{
		rules.RunningFailureContinue,
		rules.RunningFailureRestartProcess,
		rules.RunningFailureRestartApplication,
		rules.RunningFailureStopApplication,
	} {
		for _, nodes := range []string{"n1", "n3", "n1,n2", "n3,n2"} {
			for _, pause := range []time.Duration{time.Second, 8 * time.Second, time.Minute} {
				if strategy == rules.RunningFailureStopApplication && pause < time.Minute {
					continue // The result depends on whether all nodes notice the loss before the node returns.
				}
				t.Run(fmt.Sprint(strategy, " ", nodes, " ", pause), func(t *testing.T) {
					play := func(kill func(*Node)) *World {
						// With this conciliation strategy, a leftover that counted as a conflict would stop its successor.
						w := shopRules{nodes: nodes, strategy: strategy, conciliation: rules.ConciliationStop}.start(t)
						n := w.Node(nodes[:2])
						kill(n)
						w.Run(pause)
						n.Start()
						w.Run(maxLeftoverDelay)
						w.repair()
						return w
					}
					copies := 1
					if strategy == rules.RunningFailureStopApplication {
						copies = len(play((*Node).Kill).nodesRunning("shop:db"))
					}
					wantCopies(t, play((*Node).KillDaemon), copies)
				})
			}
		}
	}
}

func TestStopWinsOverLeftover(t *testing.T) {
	t.Parallel()
	w := shopRules{nodes: "n3", strategy: rules.RunningFailureRestartProcess}.start(t)
	w.Node("n3").KillDaemon()
	w.Run(20 * time.Second)
	w.Node("n1").SendRequest(cluster.StopApplication{Name: "shop"})
	w.repair()
	wantCopies(t, w, 0)
}
