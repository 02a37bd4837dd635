package deploy

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestOlderNodeThatLosesProgramIsNamed(t *testing.T) {
	var leaving preflightResult
	leaving.Replicas.Removed = []process.Namespec{{Group: "shop", Process: "web"}}
	order := draftOrder{
		Request:    rollout.Request{Nodes: []string{"new", "old", "unused"}},
		preflights: map[string]preflightResult{"new": leaving, "old": leaving},
	}
	var upgraded nodeStatus
	upgraded.Features = append(upgraded.Features, writtenFilesFeature)
	order.warnAboutOlderNodes(clusterStatus{nodes: map[string]nodeStatus{"new": upgraded}})
	got := order.warnings.lines()
	if len(got) != 1 || !strings.HasPrefix(got[0], "old: ") || !strings.Contains(got[0], "have a database there") {
		t.Errorf("got the warnings %q, want one about the database on the old node", got)
	}
}

func TestTaskThatOlderNodeRepeatsIsNamed(t *testing.T) {
	task := func(name, nick string, hasRun bool) cluster.ReplicaView {
		return cluster.ReplicaView{Name: process.Namespec{Group: "shop", Process: name}, Nick: nick, HasSucceeded: hasRun}
	}
	replicas := []cluster.ReplicaView{task("reset_0", "old", true), task("reset_1", "new", true), task("reset_2", "old", false)}
	var upgraded nodeStatus
	upgraded.Protocol = cluster.CurrentProtocol
	c := clusterStatus{nodes: map[string]nodeStatus{"new": upgraded, "old": {}}}
	var order draftOrder
	order.warnAboutRepeatedTasks(c, []*cluster.ProgramView{{Replicas: replicas}})
	if got := order.warnings.lines(); len(got) != 1 || !strings.Contains(got[0], "stop shop:reset_0") {
		t.Errorf("got the warnings %q, want one about shop:reset_0", got)
	}
}
