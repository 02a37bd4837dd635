package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestLocalFailoversPredictTheMaster checks that a node names exactly those of its processes that the Master starts
// elsewhere after the loss of the node. The Master is n1.
func TestLocalFailoversPredictTheMaster(t *testing.T) {
	strategies := []rules.RunningFailureStrategy{
		rules.RunningFailureContinue, rules.RunningFailureRestartProcess,
		rules.RunningFailureStopApplication, rules.RunningFailureRestartApplication,
	}
	for _, nodes := range []string{"n2", "n2,n3", "n1", "n1,n3"} {
		for _, db := range strategies {
			for _, web := range strategies[:2] {
				t.Run(fmt.Sprint(nodes, " ", db, " ", web), func(t *testing.T) {
					const strategy = "running_failure_strategy"
					w := startShop(t, `<application name="shop">`+element("start_sequence", 1)+"<programs>"+
						requiredProgram("db", 1, nodes, element(strategy, db))+
						requiredProgram("migrate", 2, nodes, element("wait_exit", true))+
						requiredProgram("web", 3, nodes, element(strategy, web))+"</programs></application>", 0)
					wantPrediction(t, w, w.Node(nodes[:2]))
				})
			}
		}
	}
}

func TestLocalFailoversOfReplicas(t *testing.T) {
	for name, options := range map[string]process.ReplicaOptions{
		"room elsewhere": {Count: 3},
		"no room":        {Count: 3, MaxPerNode: 1},
		"replicas=all":   {IsOnAllNodes: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newReplicaLab(t)
			l.add("mail:send", options)
			l.boot()
			wantPrediction(t, l.w, l.w.Node("n2"))
		})
	}
}

// wantPrediction kills a node, and compares its last LocalFailovers with the processes that have moved.
func wantPrediction(t *testing.T, w *World, lost *Node) {
	t.Helper()
	before := lost.core.View()
	predicted := before.LocalFailovers()
	lost.Kill()
	w.Run(2 * time.Minute)
	after := w.Node("n3").core.View()
	copies := func(v *cluster.View, name process.Namespec) int {
		if p := v.Process(name); p != nil {
			return len(p.Running)
		}
		return 0
	}
	var moved []process.Namespec
	for _, app := range before.Applications {
		for _, p := range app.Processes {
			info := p.At(before.Self.Identifier)
			if info != nil && info.State == process.Running && copies(after, p.Namespec) == len(p.Running) {
				moved = append(moved, p.Namespec)
			}
		}
	}
	if fmt.Sprint(predicted) != fmt.Sprint(moved) {
		t.Errorf("the node has predicted the failover of %v, but %v have moved", predicted, moved)
	}
}

// A sequence runs a step again if its node is lost, so the step must not outlive a killed daemon.
func TestLocalFailoversIncludeAwaitedStep(t *testing.T) {
	forEachStepRace(t, Program{ExitsAfter: 5 * time.Second}, func(s *stepRace, ask func()) {
		var predicted []process.Namespec
		s.onStep = func(n *Node) {
			n.afterInRun(time.Second, func() { predicted = n.core.View().LocalFailovers() })
		}
		ask()
		if fmt.Sprint(predicted) != "[shop:step]" {
			s.violate("the node of the step has predicted the failover of %v", predicted)
		}
		s.want(1, true)
	})
}
