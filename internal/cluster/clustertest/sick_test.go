package clustertest

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestReplicasLeaveSickNodeOnlyIfTheyCan(t *testing.T) {
	for name, tt := range map[string]struct {
		options process.ReplicaOptions
		want    string
	}{
		"room elsewhere": {options: process.ReplicaOptions{Count: 2}, want: "n1 n3"},
		"no room":        {options: process.ReplicaOptions{Count: 3, MaxPerNode: 1}, want: "n1 n2 n3"},
		"on all nodes":   {options: process.ReplicaOptions{Count: 1, IsOnAllNodes: true}, want: "n1+n2+n3 n1+n2+n3 n1+n2+n3"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newBudgetLab(t, tt.options)
			plan := cluster.ReplicaPlan{Program: l.web.name, Options: tt.options, EnforcesLimit: true, Sick: []string{"n2"}}
			for _, n := range l.w.nodes {
				n.step(cluster.LocalReplicaPlans{Plans: []cluster.ReplicaPlan{plan}})
			}
			l.wait()
			l.wantNodes(l.web, tt.want)
		})
	}
}

func TestOnlyUnhealthyReplicaLeavesSickNodeDuringTurns(t *testing.T) {
	options := process.ReplicaOptions{Count: 2}
	l := newBudgetLab(t, options)
	plan := cluster.ReplicaPlan{Program: l.web.name, Options: options, Pinned: map[int]string{1: "n2"}, Sick: []string{"n2"}}
	for _, n := range l.w.nodes {
		n.step(cluster.LocalReplicaPlans{Plans: []cluster.ReplicaPlan{plan}})
	}
	l.wait()
	l.wantNodes(l.web, "n1 n2")
	l.edit(1, markUnhealthy)
	l.wait()
	l.wantNodes(l.web, "n1 n3")
}
