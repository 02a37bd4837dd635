package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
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

func TestJudgeApplication(t *testing.T) {
	type processes = []*cluster.ProcessView
	copies := func(infos ...cluster.ProcessInfo) *cluster.ProcessView {
		p := &cluster.ProcessView{State: infos[0].State, Shown: infos[0].State}
		for _, info := range infos {
			p.Infos = append(p.Infos, cluster.ProcessAt{Info: &info})
		}
		if p.State.IsRunning() {
			p.Running = []string{"n1"}
		}
		return p
	}
	var (
		up       = cluster.ProcessInfo{State: process.Running}
		fatal    = cluster.ProcessInfo{State: process.Fatal}
		lost     = cluster.ProcessInfo{State: process.Fatal, SpawnErrKind: process.SpawnErrNodeLost}
		running  = copies(up)
		starting = copies(cluster.ProcessInfo{State: process.Starting})
		failed   = copies(fatal)
		stopped  = &cluster.ProcessView{}
		missing  = &cluster.ProcessView{Desired: true}
		job      = &cluster.ProcessView{
			Shown: process.Exited,
			Infos: []cluster.ProcessAt{{Info: &cluster.ProcessInfo{Job: true, NextRun: 1}}},
		}
		ready = []*cluster.ProgramView{{Replicas: []cluster.ReplicaView{{Progress: cluster.ReplicaReady}}}}
	)
	for name, tt := range map[string]struct {
		members  Members
		hasError bool
		want     AppHealth
	}{
		"no members":                    {want: AppDown},
		"replicas":                      {members: Members{Programs: ready}, want: AppOK},
		"rules":                         {members: Members{Managed: processes{missing}}, want: AppDown},
		"an optional program is down":   {members: Members{Managed: processes{running, missing}}, want: AppDegraded},
		"a required program is down":    {members: Members{Managed: processes{running, missing}, HasMajorFailure: true}, want: AppDown},
		"a required program is stopped": {members: Members{Managed: processes{running, stopped}, HasMajorFailure: true}, want: AppOK},
		"replicas and rules":            {members: Members{Programs: ready, Managed: processes{missing}}, want: AppDegraded},
		"replicas and a local start":    {members: Members{Programs: ready, Unmanaged: processes{starting}}, want: AppOK},
		"a local program runs":          {members: Members{Unmanaged: processes{running, stopped}}, want: AppOK},
		"a local program is stopped":    {members: Members{Unmanaged: processes{stopped}}, want: AppStopped},
		"a local program still starts":  {members: Members{Unmanaged: processes{starting}}, want: AppDown},
		"a local program has failed":    {members: Members{Unmanaged: processes{failed}}, hasError: true, want: AppDown},
		"one of two has failed":         {members: Members{Unmanaged: processes{running, failed}}, hasError: true, want: AppDegraded},
		"one node's copy has failed":    {members: Members{Unmanaged: processes{copies(up, fatal)}}, want: AppDegraded},
		"one node's copy is lost":       {members: Members{Unmanaged: processes{copies(up, lost)}}, want: AppOK},
		"the only copy is lost":         {members: Members{Unmanaged: processes{copies(lost)}}, hasError: true, want: AppDown},
		"a local job waits":             {members: Members{Unmanaged: processes{job}}, want: AppOK},
		"a local job's last run failed": {members: Members{Unmanaged: processes{job}}, hasError: true, want: AppDegraded},
	} {
		var problems []Problem
		if tt.hasError {
			problems = []Problem{{Severity: Error}}
		}
		if got := JudgeApplication(tt.members, problems); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

// An update replaces the process of a step with one that has never run. The cluster remembers the success.
func TestStepStaysFinishedAfterItsNodeForgetsTheRun(t *testing.T) {
	set, problems := rules.Parse("rules.xml", []byte(`<root><application name="setup"><programs>
		<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		</programs></application></root>`))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	now := time.Unix(1_700_000_000, 0)
	fresh := cluster.ProcessInfo{Group: "setup", Name: "migrate", Program: "migrate"}
	core := cluster.New(now, cluster.Config{
		Self:      "n1",
		Instances: []cluster.Identity{{Identifier: "n1", Nick: "n1"}},
		Rules:     set,
		Processes: []cluster.ProcessInfo{fresh},
	})
	core.Step(now, cluster.LocalTick{Tick: cluster.Tick{Wall: float64(now.Unix())}})
	exited := fresh
	exited.State, exited.Expected, exited.Change = process.Exited, true, 1
	for _, info := range []cluster.ProcessInfo{exited, fresh} {
		core.Step(now, cluster.LocalProcess{Info: info})
		view := core.View()
		step := view.Process(info.Namespec())
		if step.Shown != info.State {
			t.Fatalf("the view shows %s, want %s", step.Shown, info.State)
		}
		if health, _ := (List{Time: now}).ManagedHealth(view, step); health != "finished" {
			t.Errorf("%s: got the health %s, want finished", info.State, health)
		}
	}
}
