package clustertest

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestScaleWaitsForRolloutThatOvertakesIt(t *testing.T) {
	options := process.ReplicaOptions{Count: 4}
	l := newBudgetLab(t, options)
	setPlans := func(plans ...cluster.ReplicaPlan) {
		for _, n := range l.w.nodes {
			n.step(cluster.LocalReplicaPlans{Plans: plans})
		}
	}
	var reply *cluster.Reply
	l.w.Node("n2").requestWithCallback(scaleTo(l.web, 1), func(r cluster.Reply) { reply = &r })
	setPlans(cluster.ReplicaPlan{Program: l.web.name, Options: options})
	l.w.Run(5 * time.Second)
	setPlans()
	l.w.Run(time.Minute)
	if reply == nil || reply.Err != nil {
		t.Errorf("got the reply %+v, want a success", reply)
	}
}
