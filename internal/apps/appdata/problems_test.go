package appdata

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster"
)

// newRunningView returns the view of the node "local", in which it runs with the Master "master" and a third node.
func newRunningView(third string) *cluster.View {
	v := &cluster.View{}
	for _, nick := range []string{"local", "master", third} {
		n := &cluster.InstanceView{Identity: cluster.Identity{Identifier: nick, Nick: nick}, HasReported: true}
		n.State, n.Modes.Master = cluster.InstanceRunning, "master"
		v.Instances = append(v.Instances, n)
	}
	v.Self = v.Instance("local")
	return v
}

func TestCutLinkIsNoLossOfDataNode(t *testing.T) {
	for seenByMaster, want := range map[cluster.InstanceState]bool{
		cluster.InstanceRunning: true,
		cluster.InstanceStopped: false,
	} {
		v := newRunningView("data")
		v.Instance("master").Modes.Instances = map[string]cluster.InstanceState{"data": seenByMaster}
		v.Instance("data").State = cluster.InstanceStopped
		v.Instance("data").DownReason.Kind = cluster.IsUnresponsive
		if got := isBehindCutLink(v, "data"); got != want {
			t.Errorf("while the Master sees the data node as %v, isBehindCutLink returns %v", seenByMaster, got)
		}
	}
}

func TestOnlyWitnessOfLossAlertsAtOnce(t *testing.T) {
	for name, tt := range map[string]struct {
		master       string
		seenByMaster cluster.InstanceState
		tickAt       time.Time
		down         cluster.DownKind
		want         doctor.Severity
		isUrgent     bool
	}{
		"just joined":           {want: doctor.Warning},
		"not admitted yet":      {down: cluster.IsUnresponsive, want: doctor.Warning},
		"in the handshake":      {tickAt: time.Now(), want: doctor.Warning},
		"reached by the Master": {master: "master", seenByMaster: cluster.InstanceRunning, want: doctor.Warning},
		"missed by the Master":  {master: "master", seenByMaster: cluster.InstanceStopped, want: doctor.Error},
		"seen to fail":          {tickAt: time.Now(), down: cluster.WasLost, want: doctor.Error, isUrgent: true},
	} {
		v := &cluster.View{}
		for _, nick := range []string{"local", "master", "data"} {
			v.Instances = append(v.Instances, &cluster.InstanceView{Identity: cluster.Identity{Identifier: nick, Nick: nick}})
		}
		v.Self = v.Instance("local")
		v.Self.Modes.Master = tt.master
		v.Instance("master").Modes.Instances = map[string]cluster.InstanceState{"data": tt.seenByMaster}
		v.Instance("data").TickAt, v.Instance("data").DownReason.Kind = tt.tickAt, tt.down
		p := lossProblem(v, "shop", "data", findings{})
		if p.Severity != tt.want || p.Urgent != tt.isUrgent || (p.Grace > 0) != (tt.want == doctor.Warning) {
			t.Errorf("%s: got %+v", name, p)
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
	joined.State, joined.HasReported = cluster.InstanceRunning, true
	f.trackMembers(v, "shop")
	joined.State = cluster.InstanceStopped
	if !lacksCopyNode(v, "shop", f) {
		t.Error("a node that was eligible is not missed")
	}
}

func TestAllDataThatWasSetAsideIsOneProblem(t *testing.T) {
	found := diskProblems("shop", findings{asides: []datadir.Aside{{Paths: []string{"/a"}}, {Paths: []string{"/b"}}}})
	if len(found) != 1 || !strings.Contains(found[0].Problem, "/a and /b") {
		t.Errorf("got the problems %+v", found)
	}
}
