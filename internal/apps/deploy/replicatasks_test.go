package deploy

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestRolloutDoesNotAwaitReplicasOutOfReach(t *testing.T) {
	now := time.Now()
	for _, test := range []struct {
		silence   time.Duration
		isAwaited bool
	}{
		{silence: failoverWait - time.Second, isAwaited: true},
		{silence: failoverWait, isAwaited: false},
	} {
		holder := &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: "n3:9001", Nick: "n3"},
			State:    cluster.InstanceStopped,
			TickAt:   now.Add(-test.silence),
		}
		v := &cluster.View{Self: &cluster.InstanceView{TickAt: now}, Instances: []*cluster.InstanceView{holder}}
		replica := cluster.ReplicaView{Identifier: holder.Identifier, Nick: holder.Nick, Progress: cluster.ReplicaStuck}
		var b replicaBacklog
		b.addReplica(v, &cluster.ReplicaChange{}, replica)
		b.addUnstopped(v, replica)
		reported := b.tolerated
		if test.isAwaited {
			reported = b.changing
		}
		if len(reported) != 2 || b.size()+len(b.tolerated) != 2 {
			t.Errorf("after %s of silence: got %+v, want awaited: %t", test.silence, b, test.isAwaited)
		}
	}
}

// The simulation of apps relies on this rule, and has a copy of it in clustertest/apptasks.go.
func TestRolloutDoesNotAwaitReplicaThatCannotMove(t *testing.T) {
	holder := &cluster.InstanceView{
		Identity: cluster.Identity{Identifier: "n3:9001", Nick: "n3"},
		State:    cluster.InstanceRunning,
	}
	v := &cluster.View{Self: holder, Instances: []*cluster.InstanceView{holder}}
	replica := cluster.ReplicaView{
		Identifier: holder.Identifier,
		Nick:       holder.Nick,
		Progress:   cluster.ReplicaReady,
		WillMove:   true,
		HeldBack:   "it is the last replica that serves",
	}
	var b replicaBacklog
	b.addReplica(v, &cluster.ReplicaChange{}, replica)
	if len(b.stuck) != 1 || len(b.changing) != 0 {
		t.Errorf("got %+v, want one stuck replica", b)
	}
}
