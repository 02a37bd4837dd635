package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestJudgeApp(t *testing.T) {
	type programs = []*cluster.ProgramView
	var (
		ready     = cluster.ReplicaView{Progress: cluster.ReplicaReady}
		spare     = cluster.ReplicaView{Progress: cluster.ReplicaReady, IsSpare: true}
		unhealthy = cluster.ReplicaView{Progress: cluster.ReplicaReady, Info: &cluster.ProcessInfo{Unhealthy: "timeout"}}
		stopped   = cluster.ReplicaView{Progress: cluster.ReplicaStopped, IsStopped: true}
		dead      = cluster.ReplicaView{Progress: cluster.ReplicaStuck}
		cutOff    = cluster.ReplicaView{Progress: cluster.ReplicaStuck, IsBehindCut: true}
	)
	program := func(kind string, replicas ...cluster.ReplicaView) *cluster.ProgramView {
		p := &cluster.ProgramView{Replicas: replicas, IsManualTask: kind == "task", IsRollingOut: kind == "changing"}
		p.Options.IsJob = kind == "job"
		p.Options.HasDomain = kind == "site"
		for _, r := range replicas {
			if r.Progress == cluster.ReplicaStuck {
				p.DegradedSince = time.Now()
			}
			if r.IsUnhealthy() {
				p.Unhealthy++
			}
		}
		return p
	}
	for _, tt := range []struct {
		name     string
		programs programs
		want     AppHealth
	}{
		{"all run", programs{program("site", ready), program("worker", stopped)}, AppOK},
		{"all are stopped", programs{program("site", stopped)}, AppStopped},
		{"a roll-out", programs{program("changing", dead)}, AppDeploying},
		{"one of two replicas", programs{program("site", ready, dead)}, AppDegraded},
		{"only the spare", programs{program("site", dead, spare)}, AppDegraded},
		{"behind a cut", programs{program("site", cutOff)}, AppDegraded},
		{"only the site", programs{program("site", ready), program("worker", dead)}, AppDegraded},
		{"one of two workers", programs{program("worker", ready), program("worker", dead)}, AppDegraded},
		{"a failed task", programs{program("task", dead)}, AppDegraded},
		{"only the worker", programs{program("site", dead), program("worker", ready)}, AppDown},
		{"only the job", programs{program("worker", dead), program("job", ready)}, AppDown},
		{"no healthy replica", programs{program("site", unhealthy)}, AppDown},
		{"a job without a node", programs{program("job", dead)}, AppDown},
		{"a failed first deploy", nil, AppDown},
	} {
		if got := JudgeApp(tt.programs, nil); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
