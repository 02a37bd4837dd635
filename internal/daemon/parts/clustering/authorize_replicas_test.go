package clustering

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestConfirmsReplicaOrder(t *testing.T) {
	name := process.ParseNamespec("shop:web_0")
	on := func(node string, state process.State, progress cluster.ReplicaProgress) []cluster.ReplicaView {
		return []cluster.ReplicaView{{
			Name:       name,
			Identifier: node,
			Info:       &cluster.ProcessInfo{State: state},
			Progress:   progress,
			IsStopped:  progress == cluster.ReplicaStopped,
		}}
	}
	running := func(node string) []cluster.ReplicaView { return on(node, process.Running, cluster.ReplicaReady) }
	const add, start, stop, remove = cluster.AddReplica, cluster.StartReplica, cluster.StopReplica, cluster.RemoveReplica
	for description, tt := range map[string]struct {
		action            cluster.Action
		replicas, surplus []cluster.ReplicaView
		isForeignCount    bool
		want              bool
	}{
		"add pending":           {action: add, replicas: []cluster.ReplicaView{{Name: name}}, want: true},
		"add beyond the count":  {action: add},
		"start held":            {action: start, replicas: on("self", process.Stopped, cluster.ReplicaChanging), want: true},
		"start stopped":         {action: start, replicas: on("self", process.Stopped, cluster.ReplicaStopped)},
		"start second copy":     {action: start, replicas: running("peer")},
		"stop":                  {action: stop, replicas: running("self")},
		"remove only copy":      {action: remove, replicas: running("self")},
		"remove failed":         {action: remove, replicas: on("self", process.Fatal, cluster.ReplicaChanging), want: true},
		"remove duplicate":      {action: remove, replicas: running("peer"), surplus: running("self"), want: true},
		"remove for unlisted":   {action: remove, replicas: running("unlisted"), surplus: running("self")},
		"remove surplus":        {action: remove, surplus: running("self"), want: true},
		"remove, foreign count": {action: remove, surplus: running("self"), isForeignCount: true},
	} {
		program := &cluster.ProgramView{
			Name:       process.ParseNamespec("shop:web"),
			Definition: cluster.Offer{Identifier: "peer"},
			Replicas:   tt.replicas,
			Surplus:    tt.surplus,
		}
		if tt.isForeignCount {
			program.Definition.Identifier = "unlisted"
		}
		listed := []cluster.Identity{{Identifier: "self"}, {Identifier: "peer"}}
		view := &cluster.View{Self: &cluster.InstanceView{Identity: listed[0]}, Programs: []*cluster.ProgramView{program}}
		order := cluster.Order{Action: tt.action, Namespec: name, Assignment: &cluster.Assignment{}}
		if got := confirmsReplicaOrder(view, listed, order); got != tt.want {
			t.Errorf("%s: got %t, want %t", description, got, tt.want)
		}
	}
}
