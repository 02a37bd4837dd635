package clustertest

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// The stop sequences of these rules contradict the dependencies.
const stopOrderRules = `<root><application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="db"><start_sequence>1</start_sequence><stop_sequence>3</stop_sequence></program>
	<program name="api"><start_sequence>1</start_sequence><stop_sequence>2</stop_sequence></program>
	<program name="web"><start_sequence>1</start_sequence><stop_sequence>1</stop_sequence></program>
	</programs></application></root>`

// stopOrderLab is a cluster in which web on n3 depends on api on n2, which depends on db on n1.
type stopOrderLab struct {
	*replicaLab
	// signals has the names of the programs in the order of their stop signals. A name is followed by those of its
	// dependents that were still alive.
	signals []string
}

// newStopOrderLab gives replicas to the named programs, and rules to the others.
func newStopOrderLab(t *testing.T, seed uint64, replicated string) *stopOrderLab {
	programs := []Program{
		{Name: "db", On: []string{"n1"}},
		{Name: "api", On: []string{"n2"}, DependsOn: []string{"shop:db"}, StopDuration: 2 * time.Second},
		{Name: "web", On: []string{"n3"}, DependsOn: []string{"shop:api"}, StopDuration: 9 * time.Second},
	}
	cfg := replicaConfig(seed, 3, mustParseRules(stopOrderRules))
	cfg.Programs = nil
	for _, p := range programs {
		if p.Group = "shop"; !strings.Contains(replicated, p.Name) {
			cfg.Programs = append(cfg.Programs, p)
		}
	}
	choices := new(storytest.Choices).Begin(rand.New(rand.NewPCG(seed, 1)))
	l := &stopOrderLab{replicaLab: &replicaLab{replicaStory: newReplicaStory(cfg, choices), t: t}}
	for _, p := range programs {
		if strings.Contains(replicated, p.Name) {
			l.addProgram("shop:"+p.Name, process.ReplicaOptions{Count: 1}, p, []*Node{l.w.Node(p.On[0])})
		}
	}
	l.boot()
	l.recordSignals(l.w.nodes)
	return l
}

// recordSignals begins to fill l.signals. Only the dependents on the given nodes count.
func (l *stopOrderLab) recordSignals(nodes []*Node) {
	l.w.onSignal = func(signaled *child) {
		text := signaled.info.Program
		for _, n := range nodes {
			for _, ch := range n.procs {
				if n.core != nil && ch.info.PID != 0 && slices.Contains(ch.prog.DependsOn, "shop:"+signaled.info.Program) {
					text += " before " + ch.info.Program
				}
			}
		}
		l.signals = append(l.signals, text)
	}
}

func (l *stopOrderLab) wantSignals(want string) {
	l.t.Helper()
	if got := strings.Join(l.signals, ", "); got != want {
		l.t.Fatalf("the signals were %q, want %q\n%s", got, want, l.w.Transcript())
	}
}

func TestStopsObeyDependencies(t *testing.T) {
	t.Parallel()
	requests := map[string]cluster.Request{
		"stop_application":    cluster.StopApplication{Name: "shop", Wait: true},
		"restart_application": cluster.RestartApplication{Name: "shop"},
		"stop_process":        cluster.StopProcesses{Namespec: "shop:*", Wait: true},
		"restart_process":     cluster.RestartProcesses{Namespec: "shop:*"},
		"shutdown":            cluster.Shutdown{},
	}
	for name, request := range requests {
		for _, replicated := range []string{"", "db", "api", "web", "db web", "db api web"} {
			t.Run(name+"/"+replicated, func(t *testing.T) {
				for seed := range uint64(2) {
					l := newStopOrderLab(t, seed, replicated)
					l.wantSuccess(request)
					l.w.Run(15 * time.Second)
					l.wantSignals("web, api, db")
				}
			})
		}
	}
}

// Each node would stop its own process in the end, but only a Master that continues the job keeps the order.
func TestStopSequenceOutlivesItsNode(t *testing.T) {
	cfg := replicaConfig(1, 3, mustParseRules(stopOrderRules))
	cfg.Programs = []Program{
		{Group: "shop", Name: "db", On: []string{"n1"}, StopDuration: 3 * time.Second},
		{Group: "shop", Name: "api", On: []string{"n2"}, StopDuration: 3 * time.Second},
		{Group: "shop", Name: "web", On: []string{"n1"}},
	}
	w := New(cfg)
	w.quietTime = quietTime
	w.repair()
	signaledAt := map[string]time.Duration{}
	w.onSignal = func(signaled *child) { signaledAt[signaled.info.Program] = w.now }
	w.Node("n3").SendRequest(cluster.StopApplication{Name: "shop"})
	w.Run(time.Second)
	w.Node("n3").Kill()
	w.Run(time.Minute)
	if len(signaledAt) != 3 || signaledAt["web"] < signaledAt["api"]+3*time.Second {
		t.Errorf("the stop sequence is broken: the signals came at %v\n%s", signaledAt, w.Transcript())
	}
}

func TestStopIgnoresDependentsThatKeepRunning(t *testing.T) {
	for _, replicated := range []string{"", "db api web"} {
		l := newStopOrderLab(t, 1, replicated)
		began := l.w.now
		l.wantSuccess(cluster.StopProcesses{Namespec: "shop:db", Wait: true})
		l.wantSignals("db before api")
		if took := l.w.now - began; took > time.Second {
			t.Errorf("the stop took %v", took)
		}
	}
}

func TestWaitForDependentsIsBounded(t *testing.T) {
	for name, test := range map[string]struct {
		fault func(*Node)
		limit time.Duration
		want  string
	}{
		"lost node":   {(*Node).Kill, 9 * time.Second, "web, api, db"},
		"silent node": {(*Node).Freeze, 15 * time.Second, "web, api before web, db"},
		"dependent that never ends": {
			func(n *Node) { n.procs[0].gen++ }, 31 * time.Second, "web, api before web, db",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newStopOrderLab(t, 1, "db api web")
			l.wantSuccess(cluster.StopApplication{Name: "shop"})
			l.w.Run(time.Second)
			test.fault(l.w.Node("n3"))
			l.w.Run(test.limit)
			l.wantSignals(test.want)
		})
	}
}

// newChainLab returns a cluster in which web depends on api, which depends on db. Only api has a choice of nodes and
// options. The others have one replica on n3, and can move to n1 and n2.
func newChainLab(t *testing.T, api process.ReplicaOptions, apiNodes ...string) *stopOrderLab {
	l := &stopOrderLab{replicaLab: newReplicaLab(t)}
	needing := func(names ...string) Program {
		return Program{DependsOn: names, StartSecs: 1, StopDuration: 2 * time.Second}
	}
	var nodes []*Node
	for _, nick := range apiNodes {
		nodes = append(nodes, l.w.Node(nick))
	}
	l.addProgram("shop:db", process.ReplicaOptions{Count: 1}, needing(), l.w.nodes)
	l.addProgram("shop:api", api, needing("shop:db"), nodes)
	l.addProgram("shop:web", process.ReplicaOptions{Count: 1}, needing("shop:api"), l.w.nodes)
	l.boot()
	for _, availability := range []cluster.Availability{cluster.Draining, cluster.Serving} {
		l.w.Node("n1").SetAvailability(availability)
		l.w.Node("n2").SetAvailability(availability)
		l.wait()
	}
	l.recordSignals([]*Node{l.w.Node("n3")})
	return l
}

func TestDrainObeysDependencies(t *testing.T) {
	for name, test := range map[string]struct {
		api   process.ReplicaOptions
		nodes []string
		want  string
	}{
		"one dependent":      {process.ReplicaOptions{Count: 1}, []string{"n1", "n3"}, "web, api, db"},
		"dependents in turn": {process.ReplicaOptions{Count: 2}, []string{"n1", "n3"}, "web, api, api, db"},
		"dependent stays":    {process.ReplicaOptions{Count: 1}, []string{"n3"}, "db before api, web"},
		"replicas=all":       {process.ReplicaOptions{IsOnAllNodes: true}, []string{"n1", "n3"}, "db before api, web, api"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newChainLab(t, test.api, test.nodes...)
			l.w.Node("n3").drain()
			l.w.Run(12 * time.Second)
			l.wantSignals(test.want)
			l.wait()
		})
	}
}

func TestDrainWaitForDependentsIsBounded(t *testing.T) {
	l := newChainLab(t, process.ReplicaOptions{Count: 1}, "n1", "n3")
	n := l.w.Node("n3")
	n.drain()
	l.w.Run(time.Second)
	for _, ch := range n.procs {
		if ch.info.Program == "web" {
			ch.gen++ // The child never exits.
		}
	}
	l.w.Run(time.Minute)
	l.wantSignals("web, api before web, db")
}

func TestDrainOrdersProgramsOnAllNodes(t *testing.T) {
	l := &stopOrderLab{replicaLab: newReplicaLab(t)}
	all := process.ReplicaOptions{IsOnAllNodes: true}
	l.addProgram("shop:db", all, Program{}, l.w.nodes)
	l.addProgram("shop:web", all, Program{DependsOn: []string{"shop:db"}, StopDuration: 2 * time.Second}, l.w.nodes)
	l.boot()
	l.recordSignals([]*Node{l.w.Node("n3")})
	l.w.Node("n3").drain()
	l.w.Run(5 * time.Second)
	l.wantSignals("web, db")
}

func TestRestartInTurnBeginsWithDependencies(t *testing.T) {
	for _, soak := range []time.Duration{0, 5 * time.Second} {
		l := newChainLab(t, process.ReplicaOptions{Count: 2}, "n1", "n3")
		l.recordSignals(nil)
		l.wantSuccess(cluster.ControlReplicas{
			Verb: cluster.VerbRestart, Names: []process.Namespec{process.ParseNamespec("shop:*")},
			InTurn: true, Wait: true, Soak: soak,
		})
		l.wantSignals("db, api, api, web")
	}
}

// A dependent waits for the replica of its own node, unless that node has none.
func TestSidecarCountsOnlyOnItsNode(t *testing.T) {
	l := newReplicaLab(t)
	l.addProgram("mail:proxy", process.ReplicaOptions{IsOnAllNodes: true}, Program{}, l.w.nodes[:2])
	l.boot()
	l.wantSuccess(cluster.ControlReplicas{
		Verb: cluster.VerbStop, Names: []process.Namespec{{Group: "mail", Process: "proxy"}}, IsLocal: true, Wait: true,
	})
	wantMissing := func(nick, want string) {
		t.Helper()
		dependent := &child{prog: &Program{DependsOn: []string{"mail:proxy"}}}
		if missing := l.w.Node(nick).missingDependencies(dependent); missing.String() != want {
			t.Errorf("a dependent on %s waits for %q, want %q", nick, missing.String(), want)
		}
	}
	l.wait()
	wantMissing("n1", "")
	wantMissing("n2", "mail:proxy (STOPPED)")
	wantMissing("n3", "")
	l.w.Node("n2").drain()
	l.wait()
	wantMissing("n2", "")
}
