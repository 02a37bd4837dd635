package cluster

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

func liveOn(nick string, generation int64) sticky.Mark {
	claim := sticky.Claim{Generation: generation, Node: nick}
	return sticky.Mark{Known: claim, Live: claim}
}

func TestForeignMarksDoNotCount(t *testing.T) {
	shop := []string{"shop"}
	for name, tt := range map[string]struct {
		own, peer identity.AppSummary
		want      string
	}{
		"same cluster": {own: identity.AppSummary{Apps: shop}, peer: identity.AppSummary{Apps: shop}, want: "n2"},
		"adopted app":  {peer: identity.AppSummary{Cluster: "b", Apps: shop}, want: "n2"},
		"contested app": {own: identity.AppSummary{Apps: shop}, peer: identity.AppSummary{Cluster: "b", Apps: shop},
			want: "n1"},
		"displaced app": {peer: identity.AppSummary{Apps: shop, ForeignData: shop}, want: "n1"},
	} {
		l := operation(t, "", nil)
		l.step(LocalAppSummary{AppSummary: tt.own})
		l.step(LocalDataMark{App: "shop", Mark: liveOn("n1", 1)})
		marks := map[string]sticky.Mark{"shop": liveOn("n2", 5)}
		l.delta("n2", Delta{Replicas: &ReplicaReport{AppSummary: &tt.peer, DataMarks: marks}})
		if got := l.c.View().DataPlacement("shop"); got.Node != tt.want {
			t.Errorf("%s: got %+v, want the data on %s", name, got, tt.want)
		}
	}
}

// Each node enforces the marks by itself, because it may have no Master.
func TestNodeEnforcesPlacementWithoutMaster(t *testing.T) {
	l := newLab(t, "", nil)
	offer := process.ReplicatedProgram{Group: "shop", Program: "web", ReplicaOptions: process.ReplicaOptions{Count: 1}}
	info := ProcessInfo{Group: "shop", Name: "web_0", Program: "web", IsReplica: true, State: process.Running}
	l.step(LocalProgram{Program: offer})
	l.step(LocalProcess{Info: info})
	effects := l.step(LocalDataMark{App: "shop", Mark: sticky.Mark{Known: liveOn("n2", 1).Known}})
	if !slices.ContainsFunc(effects, func(e Effect) bool {
		send, _ := e.(Send)
		return send.Order.Action == RemoveReplica
	}) {
		t.Errorf("the node keeps its replica: %+v", effects)
	}
	for _, action := range []Action{AddReplica, StartReplica} {
		order := Order{Action: action, Namespec: info.Namespec(), Assignment: &Assignment{Program: "web"}}
		refusal, _ := l.step(OrderReceived{Order: order})[0].(Refuse)
		if !strings.Contains(refusal.Reason, "data node n2") {
			t.Errorf("%s: refusal = %q", action, refusal.Reason)
		}
	}
	l.step(LocalDataMark{App: "shop"})
	if v := l.c.View(); v.CheckDataNode("shop") != nil || v.AppsWithDataMarks() != nil {
		t.Error("a removed mark still counts")
	}
}

func TestPlanReplicasOnDataNode(t *testing.T) {
	v := viewWithScaledWeb()
	v.Instances[0].Availability = Draining
	v.Instances[0].KeepUnmovable = true
	if got := v.ChooseDataNode("mail", []string{"n1", "n3"}); got != "n3" {
		t.Errorf("ChooseDataNode = %q, want n3", got)
	}
	proposal := ReplicaProposal{DataNode: "n3"}
	for _, n := range v.Instances {
		proposal.Nodes = append(proposal.Nodes, NodeProposal{Nick: n.Nick, Programs: []process.ReplicatedProgram{
			{Group: "mail", Program: "send", ReplicaOptions: process.ReplicaOptions{Count: 2}},
		}})
	}
	wantAllOn := func(nick string) {
		t.Helper()
		changes, err := v.PlanReplicas(proposal)
		if err != nil || !maps.Equal(changes[0].Added, map[int]string{0: nick, 1: nick}) {
			t.Errorf("got %v, %v; want both replicas on %s", changes[0].Added, err, nick)
		}
	}
	wantAllOn("n3")
	v.data = map[string]appData{"mail": {placement: sticky.Placement{Claim: liveOn("n1", 1).Known, State: sticky.Ready}}}
	wantAllOn("n1")
}

func TestReturnOfDataGivesReplicasTimeToStart(t *testing.T) {
	now := time.Now()
	lost := &ProgramView{Data: sticky.Placement{State: sticky.Lost}, DegradedSince: now.Add(-time.Hour)}
	p := &ProgramView{Data: sticky.Placement{State: sticky.Moving}, Replicas: []ReplicaView{{Progress: ReplicaChanging}}}
	p.summarize(lost, now)
	if !p.DegradedSince.Equal(now) {
		t.Errorf("the program is degraded since %v, want %v", p.DegradedSince, now)
	}
}
