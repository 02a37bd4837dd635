package doctor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestJudgeManaged(t *testing.T) {
	type processes = []*cluster.ProcessView
	running := &cluster.ProcessView{State: process.Running, Running: []string{"n1"}, Desired: true}
	failed := &cluster.ProcessView{State: process.Fatal, Shown: process.Fatal, Desired: true}
	finished := &cluster.ProcessView{State: process.Exited, Shown: process.Exited, Expected: true}
	stopped := &cluster.ProcessView{StoppedByUser: true}
	onDemand := &cluster.ProcessView{}
	job := &cluster.ProcessView{Infos: []cluster.ProcessAt{{Info: &cluster.ProcessInfo{Job: true, NextRun: 1}}}}
	for name, tt := range map[string]struct {
		processes processes
		want      AppHealth
	}{
		"a step, a service and a tool": {processes: processes{finished, running, onDemand}, want: AppOK},
		"only steps":                   {processes: processes{finished}, want: AppOK},
		"an idle job":                  {processes: processes{job}, want: AppOK},
		"one service has failed":       {processes: processes{running, failed}, want: AppDegraded},
		"the only service has failed":  {processes: processes{finished, failed}, want: AppDown},
		"a user has stopped it":        {processes: processes{finished, stopped}, want: AppStopped},
		"never started":                {processes: processes{onDemand}, want: AppStopped},
	} {
		if got := JudgeManaged(tt.processes, nil); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
