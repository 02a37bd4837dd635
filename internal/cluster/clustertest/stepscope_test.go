package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// scopeStory is a cluster of four nodes with a step and later programs, none of which may run on the Master n1.
type scopeStory struct {
	*World
	t *testing.T
	// starts lists the starts since the last call of want, such as "step n2".
	starts []string
	// brokenOn lists the nodes on which the step fails.
	brokenOn []string
	onStep   func(*Node)
}

const scopeNodes = "n2,n3,n4"

func scopeProgram(name string, sequence int, nodes string, more ...string) string {
	return fmt.Sprintf("<program name=%q>%s%s%s%s</program>", name, element("start_sequence", sequence),
		element("identifiers", nodes), element("required", true), strings.Join(more, ""))
}

func scopeStep(scope rules.StepScope, nodes string) string {
	return scopeProgram("step", 1, nodes, element("wait_exit", true), element("step_scope", scope))
}

func scopeApplication(name string, sequence int, programs string, more ...string) string {
	return fmt.Sprintf("<application name=%q>%s%s%s<programs>%s</programs></application>", name,
		element("start_sequence", sequence), element("running_failure_strategy", rules.RunningFailureRestartProcess),
		strings.Join(more, ""), programs)
}

func newScopeStory(t *testing.T, text string, namespecs ...string) *scopeStory {
	var programs []Program
	for _, namespec := range namespecs {
		group, name, _ := strings.Cut(namespec, ":")
		p := Program{Group: group, Name: name, StartSecs: 1}
		if name == "step" {
			p.StartSecs, p.ExitsAfter = 0, 5*time.Second
		}
		if name == "worker" {
			p.DependsOn = []string{"shop:step(exited)"}
		}
		programs = append(programs, p)
	}
	core := cluster.Config{Rules: lazyRules(text)(), Strict: true, Conciliation: rules.ConciliationUser}
	core.Sync[rules.SyncStrict] = true
	core.SavesStops = slices.Contains(namespecs, "plain:worker")
	s := &scopeStory{t: t}
	s.World = New(Config{Seed: 1, Core: core, Nodes: []string{"n1", "n2", "n3", "n4"}, Programs: programs})
	s.quietTime = quietTime
	s.onSpawn = func(n *Node, ch *child) {
		s.starts = append(s.starts, ch.info.Name+" "+n.label)
		if ch.info.Name != "step" {
			return
		}
		if slices.Contains(s.brokenOn, n.label) {
			n.afterInRun(time.Second, func() { n.Crash(ch.info.Namespec().String()) })
		}
		if s.onStep != nil {
			s.onStep(n)
		}
	}
	return s
}

// want lets the cluster come to rest, and checks what has started meanwhile.
func (s *scopeStory) want(starts string) {
	s.t.Helper()
	s.Run(2 * time.Minute)
	if got := strings.Join(s.starts, ", "); got != starts || s.Violation != "" {
		s.t.Fatalf("started %q, want %q. %s\n%s", got, starts, s.Violation, s.Transcript())
	}
	s.starts = nil
}

// wantByNode is like want, but ignores the order between starts on different nodes.
func (s *scopeStory) wantByNode(starts string) {
	s.t.Helper()
	s.Run(2 * time.Minute)
	nodeOf := func(start string) string { return strings.Fields(start)[1] }
	slices.SortStableFunc(s.starts, func(a, b string) int { return strings.Compare(nodeOf(a), nodeOf(b)) })
	s.want(starts)
}

var (
	togetherOnScopeNodes = element("distribution", rules.SingleInstance) + element("identifiers", scopeNodes)
	scopeDistributions   = map[string]string{"spread": "", "together": togetherOnScopeNodes}
)

func TestClusterStepRunsOnlyWithWholeApplication(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ nodes, distribution string }{
		"spread":   {nodes: scopeNodes},
		"pinned":   {nodes: "n2"},
		"together": {nodes: scopeNodes, distribution: togetherOnScopeNodes},
	} {
		t.Run(name, func(t *testing.T) {
			programs := scopeStep(rules.ClusterScope, tt.nodes) + scopeProgram("db", 2, scopeNodes)
			s := newScopeStory(t, scopeApplication("shop", 1, programs, tt.distribution), "shop:step", "shop:db")
			s.repair()
			s.want("step n2, db n2")
			s.reboot(s.Node("n2"), true)
			s.want("db n3")
			s.Node("n3").drain()
			s.want("db n2")
			s.Node("n1").SendRequest(cluster.RestartApplication{Name: "shop"})
			s.want("step n2, db n2")
			s.Node("n1").SendRequest(cluster.StartProcesses{Namespec: "shop:step"})
			s.want("step n2")
		})
	}
}

func TestHostStepFollowsLaterProgram(t *testing.T) {
	t.Parallel()
	for name, distribution := range scopeDistributions {
		t.Run(name, func(t *testing.T) {
			programs := scopeStep(rules.HostScope, scopeNodes) + scopeProgram("db", 2, scopeNodes)
			s := newScopeStory(t, scopeApplication("shop", 0, programs, distribution), "shop:step", "shop:db")
			s.repair()
			s.Node("n1").SendRequest(cluster.StartProcesses{Namespec: "shop:db"})
			s.want("step n2, db n2")
			s.reboot(s.Node("n2"), true)
			s.want("step n3, db n3")
			s.Node("n3").drain()
			s.want("step n2, db n2")
			s.Node("n3").SetAvailability(cluster.Serving)
			s.Node("n2").drain()
			s.want("db n3")
		})
	}
}

func TestFailedHostStepBarsOnlyItsHost(t *testing.T) {
	t.Parallel()
	for name, distribution := range scopeDistributions {
		t.Run(name, func(t *testing.T) {
			programs := scopeStep(rules.HostScope, scopeNodes) + scopeProgram("db", 2, scopeNodes)
			s := newScopeStory(t, scopeApplication("shop", 1, programs, distribution), "shop:step", "shop:db")
			s.brokenOn = []string{"n2", "n4"}
			s.repair()
			s.want("step n2, step n3, db n3")
			s.Node("n3").Kill()
			s.want("step n4")

			// A user repairs one host, and starts the application.
			s.brokenOn = []string{"n2"}
			s.Node("n1").SendRequest(cluster.StartApplication{Name: "shop"})
			s.want("step n2, step n4, db n4")
		})
	}
}

func TestFailedHostStepStopsApplicationWithoutHost(t *testing.T) {
	t.Parallel()
	step := scopeProgram("step", 2, "n2,n3", element("wait_exit", true), element("step_scope", rules.HostScope))
	programs := scopeProgram("cache", 1, "n4") + step + scopeProgram("db", 3, "n2,n3",
		element("starting_failure_strategy", rules.StartingFailureContinue))
	text := scopeApplication("shop", 1, programs, element("starting_failure_strategy", rules.StartingFailureStop))
	s := newScopeStory(t, text, "shop:cache", "shop:step", "shop:db")
	s.brokenOn = []string{"n2", "n3"}
	s.repair()
	s.want("cache n4, step n2, step n3")
	if s.isUp("shop:cache") {
		t.Error("the strategy STOP has not stopped the application")
	}
}

func TestHostStepMovesOnFromLostNode(t *testing.T) {
	t.Parallel()
	programs := scopeStep(rules.HostScope, scopeNodes) + scopeProgram("db", 2, scopeNodes)
	s := newScopeStory(t, scopeApplication("shop", 1, programs), "shop:step", "shop:db")
	s.repair()
	s.want("step n2, db n2")
	s.onStep = func(n *Node) {
		if n.label == "n3" {
			n.afterInRun(time.Second, n.Kill)
		}
	}
	s.Node("n2").Kill()
	s.want("step n3, step n4, db n4")
}

func TestHostStepPreparesHostsOfLaterApplication(t *testing.T) {
	t.Parallel()
	for name, distribution := range scopeDistributions {
		t.Run(name, func(t *testing.T) {
			programs := scopeStep(rules.HostScope, scopeNodes) + scopeProgram("db", 2, "n2")
			base := scopeApplication("base", 1, programs, distribution)
			workers := scopeProgram("w1", 1, scopeNodes) + scopeProgram("w2", 1, scopeNodes) +
				scopeProgram("w3", 1, scopeNodes)
			shop := scopeApplication("shop", 2, workers, element("starting_strategy", rules.LessLoaded))
			s := newScopeStory(t, base+shop, "base:step", "base:db", "shop:w1", "shop:w2", "shop:w3")
			s.repair()
			s.wantByNode("step n2, db n2, w3 n2, step n3, w1 n3, step n4, w2 n4")
		})
	}
}

func TestHostStepPreparesHostsOfSpreadWorkers(t *testing.T) {
	t.Parallel()
	programs := scopeStep(rules.HostScope, scopeNodes) + scopeProgram("w1", 2, "n2") + scopeProgram("w2", 2, "n3") +
		scopeProgram("w3", 2, "n4")
	s := newScopeStory(t, scopeApplication("shop", 1, programs), "shop:step", "shop:w1", "shop:w2", "shop:w3")
	s.repair()
	s.wantByNode("step n2, w1 n2, step n3, w2 n3, step n4, w3 n4")
	s.reboot(s.Node("n3"), false)
	s.want("step n3, w2 n3")
}
