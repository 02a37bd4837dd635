package clustertest

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// startWithOffers boots a node whose programs have the given version.
func startWithOffers(n *Node, version int, isOutdated bool) {
	n.Start()
	publishOffers(n, version, isOutdated)
}

func publishOffers(n *Node, version int, isOutdated bool) {
	for _, s := range n.sections {
		s.Version = version
		s.IsOutdated = isOutdated
		n.step(cluster.LocalProgram{Program: s.ReplicatedProgram})
	}
}

func TestReplicasAreSpreadAfterAllNodesHaveWaited(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3})
	for _, n := range l.w.nodes {
		startWithOffers(n, 0, true)
	}
	l.w.Run(time.Minute)
	for _, n := range l.w.nodes {
		publishOffers(n, 0, false)
		l.w.Run(2 * time.Second)
	}
	l.wantNodes(send, "n1 n2 n3")
}

func TestFirstReplicasDoNotWaitForNodeThatPrepares(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3})
	for _, n := range l.w.nodes {
		startWithOffers(n, 1, true)
	}
	l.w.Run(time.Minute)
	publishOffers(l.w.Node("n2"), 2, false)
	publishOffers(l.w.Node("n3"), 2, false)
	l.w.Run(3 * time.Second)
	if got := l.view(send).Running; got != 2 {
		t.Errorf("%d replicas run while n1 prepares, want 2", got)
	}
	l.w.Run(5 * time.Second)
	if got := l.view(send).Running; got != 3 {
		t.Errorf("%d replicas run after the wait for n1, want 3", got)
	}
}

func TestPendingReplicaNamesNodeThatLacksItsVersion(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 1})
	for _, n := range l.w.nodes {
		startWithOffers(n, 1, true)
	}
	reasons := map[string]bool{}
	for range 60 {
		l.w.Run(time.Second)
		if v := l.view(send); v != nil && len(v.Replicas) > 0 {
			reasons[v.Replicas[0].Reason] = true
		}
	}
	if !reasons["it waits for n1 to get the current version"] || reasons["it is being placed"] {
		t.Errorf("reasons = %v", reasons)
	}
}
