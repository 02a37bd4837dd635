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
