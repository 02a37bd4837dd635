package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

func TestMigrationOnOlderDataNodeGetsWarning(t *testing.T) {
	request := rollout.Request{Subject: rollout.NewSubject(rollout.App, "shop"), DataNode: "n1", Migrator: "n1"}
	for protocol, want := range map[int]int{0: 1, cluster.CurrentProtocol: 0} {
		got := (&draftOrder{Request: request}).describeDataNode(clusterStatus{
			nodes:    map[string]nodeStatus{"n1": {Features: ownFeatures, Protocol: protocol}},
			rollouts: []rollout.Rollout{{Request: request, From: rollout.Version{Number: 1}}},
		})
		if len(got) != want {
			t.Errorf("with the protocol %d, got the warnings %q", protocol, got)
		}
	}
}
