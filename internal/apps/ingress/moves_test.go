package ingress

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

func TestRoutesFollowData(t *testing.T) {
	const serves, waits, down = "[/ /v1/] 1[]", "[/ /v1/] moving", "[/ /v1/] down"
	synctest.Test(t, func(t *testing.T) {
		var b tableBuilder
		for _, step := range []struct {
			name, node, want string
			data             sticky.State
			replica          process.State // The replica is on n2.
			after            time.Duration
		}{
			{name: "before", data: sticky.Ready, node: "n2", replica: process.Running, want: serves},
			{name: "move", data: sticky.Moving, node: "n2", replica: process.Running, want: waits},
			{name: "outdated replica", data: sticky.Ready, node: "n1", replica: process.Running, want: waits},
			{name: "failed start", data: sticky.Ready, node: "n2", replica: process.Fatal, want: waits},
			{name: "arrived", data: sticky.Ready, node: "n2", replica: process.Running, want: serves},
			{name: "later failure", data: sticky.Ready, node: "n2", replica: process.Fatal, want: down},
			{name: "stopped by a user", data: sticky.Moving, node: "n2", replica: process.Stopped, want: down},
			{name: "restore", data: sticky.Moving, node: "n2", replica: process.Fatal, want: waits},
			{name: "restored", data: sticky.Ready, node: "n2", replica: process.Fatal, after: time.Hour, want: waits},
			{name: "given up", data: sticky.Ready, node: "n2", replica: process.Fatal, after: time.Hour, want: down},
			{name: "lost", data: sticky.Lost, node: "n3", replica: process.Running, want: down},
		} {
			time.Sleep(step.after)
			c := shopCluster(rollout.Done, 1, 1)
			c.Programs[0].Data = sticky.Placement{Claim: sticky.Claim{Node: step.node}, State: step.data}
			r := &c.Programs[0].Replicas[0]
			r.Info.State, r.IsStopped, r.Progress = step.replica, step.replica == process.Stopped, cluster.ReplicaStuck
			if got := describeRoutes(&b, c); got != step.want {
				t.Errorf("%s: the routes are %q, want %q", step.name, got, step.want)
			}
		}
	})
}
