package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestRebalanceNamesRolloutThatUndoesItsMove(t *testing.T) {
	l := newReplicaLab(t)
	options := process.ReplicaOptions{Count: 3}
	send := l.add("mail:send", options)
	l.boot()
	l.w.Node("n3").Kill()
	l.wait()
	l.w.Node("n3").Start()
	l.wait()
	l.wantNodes(send, "n1 n2 n1")

	var err error
	l.w.Node("n2").requestWithCallback(cluster.Rebalance{}, func(r cluster.Reply) { err = r.Err })
	l.w.Run(time.Second / 2) // The replica takes a second to stop.
	plan := cluster.ReplicaPlan{Program: send.name, Options: options, Pinned: map[int]string{0: "n1", 1: "n2", 2: "n1"}}
	for _, n := range l.w.nodes {
		n.step(cluster.LocalReplicaPlans{Plans: []cluster.ReplicaPlan{plan}})
	}
	l.w.Run(time.Minute)
	if want := "a roll-out has begun, and keeps mail:send_2 on n1"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
