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

func TestNodeWithOldChildrenHasNotCaughtUp(t *testing.T) {
	for _, replacesChildren := range []bool{true, false} {
		options := process.ReplicaOptions{Count: 2}
		l := newBudgetLab(t, options)
		change := cluster.ReplicaChange{Program: l.web.name, After: &options, Version: 2, ReplacesChildren: replacesChildren}
		plan := change.PlanAfter()
		plan.IsCommitted = true
		plan.Sick = []string{"n2"}
		for _, n := range l.w.nodes {
			offer := n.findSection(l.web.name)
			offer.Version = change.Version
			n.step(cluster.LocalProgram{Program: offer.ReplicatedProgram})
			n.step(cluster.LocalReplicaPlans{Plans: []cluster.ReplicaPlan{plan}})
		}
		old := l.w.Node("n2").copiesOf(l.web.name)[0]
		l.wait()
		if old.isRemoved != replacesChildren {
			t.Errorf("ReplacesChildren is %t, but the old child on n2 is removed: %t", replacesChildren, old.isRemoved)
		}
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
