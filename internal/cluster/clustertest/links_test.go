package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func (l *replicaLab) cutBothWays(a, b string) {
	l.w.Node(a).CutLink(l.w.Node(b))
	l.w.Node(b).CutLink(l.w.Node(a))
}

func TestMasterMovesToNodeThatReachesAll(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	l.cutBothWays("n1", "n2")
	l.w.Run(handoverTime)
	for _, n := range l.w.nodes {
		if v := n.core.View(); v.Master() == nil || v.Master().Nick != "n3" || v.Self.Modes.State != cluster.Operation {
			t.Errorf("%s is in %s with the Master %q, want n3", n.label, v.Self.Modes.State, v.Self.Modes.Master)
		}
	}
	v := l.w.Node("n1").core.View()
	if !v.IsHidden(v.Resolve("n2")[0]) || v.IsHidden(v.Resolve("n3")[0]) {
		t.Error("exactly n2 should be hidden from n1")
	}
	if got, want := v.Self.Problem, "it receives no messages from <n2>"; !strings.HasPrefix(got, want) {
		t.Errorf("n1 has no vote because %q, want %q", got, want)
	}
	l.wantNodes(send, "n1 n2 n3")
}

// The Master has not noticed the cut yet when the restart begins.
func TestRestartWaitsForMasterThatReachesNode(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.w.isRestartWatched = true
	l.cutBothWays("n1", "n3")
	l.wantRestart("mail:send", "ok", "ok", "ok")
	l.wait()
	l.wantRunning(0, 3)
}

// The accepting node is at one end of the link, so it can never see the result at the other end.
func TestRestartGivesUpNodeThatItCannotReach(t *testing.T) {
	l := newReplicaLab(t)
	l.addProgram("mail:send", process.ReplicaOptions{Count: 3}, Program{StartSecs: 60}, l.w.nodes)
	l.boot()
	l.cutBothWays("n1", "n2")
	l.w.Run(20 * time.Second)
	if v := l.w.Node("n2").core.View(); !v.AwaitsHandover() {
		t.Error("n2 does not expect another Master")
	}
	var err error
	l.w.Node("n2").requestWithCallback(restartInTurn("mail:send"), func(r cluster.Reply) {
		err = cluster.CombineOutcomes(r.Result.([]cluster.ReplicaOutcome))
	})
	l.w.Run(3 * time.Minute)
	if err == nil || !strings.Contains(err.Error(), "not restarted, because n1 does not respond") {
		t.Errorf("after three minutes, the result is %v", err)
	}
	if l.w.Node("n2").core.View().AwaitsHandover() {
		t.Error("n2 still expects another Master")
	}
}

func TestDrainKeepsReplicaUntilItsNextNodeAnswers(t *testing.T) {
	l := newReplicaLab(t)
	send := l.addProgram("mail:send", process.ReplicaOptions{Count: 1}, Program{StartSecs: 1},
		[]*Node{l.w.Node("n1"), l.w.Node("n3")})
	l.boot()
	l.wantNodes(send, "n1")
	l.cutBothWays("n1", "n3")
	l.w.Node("n1").drain()
	l.w.Run(10 * time.Second)
	l.wantNodes(send, "n1")
	l.w.Run(handoverTime)
	l.wantNodes(send, "n3")
}

func TestConfirmNode(t *testing.T) {
	l := newReplicaLab(t)
	l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	for _, nick := range []string{"n1", "n2", "n3"} {
		l.wantSuccess(cluster.ConfirmNode{Nick: nick})
	}
	l.wantFault(cluster.ConfirmNode{Nick: "n4"}, cluster.BadName)
	l.wait()
	l.cutBothWays("n1", "n3")
	l.cutBothWays("n2", "n3")
	l.wantFault(cluster.ConfirmNode{Nick: "n3"}, cluster.Failed)
}

// The first Master has left out n2, which its successor reaches.
func TestRolloutKeepsUnmovableReplicasOfNodeThatItLeftOut(t *testing.T) {
	for want, options := range map[string]process.ReplicaOptions{
		"n1 n3":                      {Count: 2},
		"n1 n2 n3":                   {Count: 3, MaxPerNode: 1},
		"n1+n2+n3 n1+n2+n3 n1+n2+n3": {Count: 1, IsOnAllNodes: true},
	} {
		t.Run(want, func(t *testing.T) {
			l := newBudgetLab(t, options)
			r := rollout.Rollout{Phase: rollout.Changing, Stage: rollout.Starting, LeftOut: []string{"n2"}}
			r.Nodes = []string{"n1", "n2", "n3"}
			r.Replicas = []cluster.ReplicaChange{{Program: l.web.name, Before: &options, After: &options}}
			for _, n := range l.w.nodes {
				n.step(cluster.LocalReplicaPlans{Plans: r.ReplicaPlans()})
			}
			l.wait()
			l.wantNodes(l.web, want)
		})
	}
}

func TestConfirmedCutDoesNotWaitForTicks(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	l.cutBothWays("n2", "n3")
	l.w.Node("n2").step(cluster.PeerLinkCut{Identifier: l.w.Node("n3").id.Identifier})
	if v := l.w.Node("n2").core.View(); !v.IsHidden(v.Resolve("n3")[0]) {
		t.Error("n2 still waits for n3")
	}
	l.w.RestoreLinks()
	l.wait()
	l.wantNodes(send, "n1 n2 n3")
}

func TestProgramMayBeCompleteWhilePeerReachesItsNode(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	l.cutBothWays("n2", "n3")
	l.w.Run(handoverTime)
	before := l.w.Node("n2").core.View().Program(send.name)
	if !before.MayBeComplete {
		t.Error("n2 misses a replica that n1 sees")
	}
	l.cutBothWays("n1", "n3")
	l.w.Run(handoverTime)
	if p := l.w.Node("n2").core.View().Program(send.name); p.MayBeComplete || !p.DegradedSince.After(before.DegradedSince) {
		t.Errorf("after all nodes have lost n3, the program is %+v", p)
	}
}

func TestRestartEndsOnceOnlyTheMasterCanFinishIt(t *testing.T) {
	for _, ends := range [][2]string{{"n1", "n2"}, {"n2", "n1"}, {"n2", "n3"}, {"n3", "n2"}} {
		for lead := time.Duration(0); lead < 4*time.Second; lead += 500 * time.Millisecond {
			l := newRestartLab(t, process.ReplicaOptions{Count: 3})
			hasEnded := false
			l.w.Node(ends[0]).requestWithCallback(restartInTurn("mail:send"), func(cluster.Reply) { hasEnded = true })
			l.w.Run(lead)
			l.cutBothWays(ends[0], ends[1])
			l.w.Run(handoverTime)
			if !hasEnded {
				t.Errorf("a restart that began on %s %v before it lost %s still waits", ends[0], lead, ends[1])
			}
		}
	}
}
