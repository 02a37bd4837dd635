package clustertest

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// killMasterDuringMove kills n1 as soon as n2 has removed a replica, and before n1 can place it again.
func (l *replicaLab) killMasterDuringMove(p *programModel) {
	l.t.Helper()
	before := 0
	for end := l.w.now + longQuietTime; l.w.runNextEvent(end); {
		count := len(l.w.Node("n2").copiesOf(p.name))
		if count < before {
			l.w.Node("n1").Kill()
			return
		}
		before = count
	}
	l.t.Fatal("no replica leaves n2")
}

func TestNewMasterHaltsDrainAfterFailedMove(t *testing.T) {
	l := newReplicaLab(t)
	behavior := Program{StartSecs: 1, StopDuration: time.Second}
	p := l.addProgram("shop:web", process.ReplicaOptions{Count: 4}, behavior, l.w.nodes[1:])
	l.bootAll()
	l.wait()
	l.w.Node("n3").findSection(p.name).behavior.FailStart = true
	l.w.Node("n2").SetAvailability(cluster.Draining)
	l.killMasterDuringMove(p)
	l.w.Run(time.Minute)
	if left := len(l.w.Node("n2").copiesOf(p.name)); left != 1 {
		t.Errorf("n2 has %d replicas, want 1, because the first that moved cannot start", left)
	}
}

func TestNewMasterSkipsNodeOfFailedReplica(t *testing.T) {
	l := newReplicaLab(t)
	p := l.addProgram("shop:web", process.ReplicaOptions{}, Program{StartSecs: 1}, l.w.nodes[1:])
	l.bootAll()
	l.wait()
	l.w.Node("n2").findSection(p.name).behavior.FailStart = true
	l.w.Node("n2").SendRequest(scaleTo(p, 1))
	l.killMasterDuringMove(p)
	l.w.onSpawn = func(n *Node, _ *child) {
		if n == l.w.Node("n2") {
			t.Error("the replica starts again on the node where it has failed")
		}
	}
	l.w.Run(time.Minute)
	l.wantNodes(p, "n3")
}
