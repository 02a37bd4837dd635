package appdata

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestCutLinkIsNoLossOfDataNode(t *testing.T) {
	for seenByMaster, want := range map[cluster.InstanceState]bool{
		cluster.InstanceRunning: true,
		cluster.InstanceStopped: false,
	} {
		v := &cluster.View{}
		for _, nick := range []string{"local", "master", "data"} {
			n := &cluster.InstanceView{Identity: cluster.Identity{Identifier: nick, Nick: nick}}
			n.State, n.Modes.Master = cluster.InstanceRunning, "master"
			v.Instances = append(v.Instances, n)
		}
		v.Self = v.Instance("local")
		v.Instance("master").Modes.Instances = map[string]cluster.InstanceState{"data": seenByMaster}
		v.Instance("data").State = cluster.InstanceStopped
		v.Instance("data").DownReason.Kind = cluster.IsUnresponsive
		if got := isBehindCutLink(v, "data"); got != want {
			t.Errorf("while the Master sees the data node as %v, isBehindCutLink returns %v", seenByMaster, got)
		}
	}
}

func TestNewMemberGetsTimeToInstallApp(t *testing.T) {
	self := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n1", Nick: "n1"}}
	joined := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n2", Nick: "n2"}}
	v := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self}}
	var f findings
	f.trackMembers(v, "shop")
	v.Instances = append(v.Instances, joined)
	f.trackMembers(v, "shop")
	if lacksCopyNode(v, "shop", f) {
		t.Error("a node is missed just after a join")
	}
	if !lacksCopyNode(v, "shop", findings{aloneAt: f.aloneAt.Add(-joinGrace)}) {
		t.Error("no node is missed after joinGrace")
	}
	joined.State, joined.KnowsDataMarks = cluster.InstanceRunning, true
	f.trackMembers(v, "shop")
	joined.State = cluster.InstanceStopped
	if !lacksCopyNode(v, "shop", f) {
		t.Error("a node that was eligible is not missed")
	}
}
