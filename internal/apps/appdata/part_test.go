package appdata

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestNodesAreFollowedOnlyForApps(t *testing.T) {
	self := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n1", Nick: "n1"}}
	peer := &cluster.InstanceView{
		Identity:    cluster.Identity{Identifier: "n2", Nick: "n2"},
		State:       cluster.InstanceRunning,
		HasReported: true,
	}
	alone := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self}}
	joined := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self, peer}}
	p := &Part{}
	if testing.AllocsPerRun(10, func() { p.followView(alone, joined) }) > 0 {
		t.Error("the part lists the nodes although there is no app")
	}

	k := &keeper{activity: worker{isRunning: true}}
	p.keepers = map[string]*keeper{"shop": k}
	p.followView(alone, joined)
	if !k.activity.isWoken {
		t.Error("the keeper of the first app has missed a new node")
	}
}
