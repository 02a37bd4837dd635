package dashboard

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestRetryIsAProblemUntilTheProcessRuns(t *testing.T) {
	l := newLab(t, "", "loose")
	for i, step := range []struct {
		state    process.State
		problems int
	}{
		{process.Starting, 0}, {process.Backoff, 1}, {process.Starting, 1}, {process.Fatal, 1},
		{process.Starting, 0}, {process.Backoff, 1}, {process.Starting, 1}, {process.Running, 0},
	} {
		l.process("n2", "loose", step.state)
		p := l.shown("loose")
		if l.Snapshot().countProblems() != step.problems || p.Awaited != (step.state == process.Starting) {
			t.Errorf("step %d: want %d problems, got %+v", i, step.problems, p)
		}
	}
}

func TestProcessIsAwaitedBeforeTheStartSequence(t *testing.T) {
	l := startLab(t, `<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="db"><start_sequence>1</start_sequence></program></programs></application>`, nil, "shop:db")
	if p := l.shown("shop:db"); !p.Awaited {
		t.Errorf("got %+v, want an awaited process", p)
	}
}

func TestShortfallFollowsAReplicaAcrossNodes(t *testing.T) {
	l := newLab(t, "")
	moved := &cluster.ProcessInfo{State: process.Starting}
	moved.Replica.FailedOn = process.NewNameList("n2")
	var got []ReplicaProblem
	for _, step := range []struct {
		name string
		info *cluster.ProcessInfo
		age  time.Duration
		want string
	}{
		{name: "placement", want: checkStarting},
		{name: "first start", info: &cluster.ProcessInfo{State: process.Starting}, want: checkStarting},
		{name: "crash", info: &cluster.ProcessInfo{State: process.Backoff}, want: checkFailing},
		{name: "between nodes", want: checkFailing},
		{name: "next node", info: moved, want: checkFailing},
		{name: "another shortfall", age: time.Second, want: checkStarting},
		{name: "overdue", age: time.Minute, want: "degraded"},
	} {
		v := &cluster.View{Programs: []*cluster.ProgramView{{
			Name:          process.ParseNamespec("shop:web"),
			Desired:       1,
			DegradedSince: l.now.Add(-step.age),
			Replicas:      []cluster.ReplicaView{{Info: step.info, Progress: cluster.ReplicaChanging}},
		}}}
		got = renderer{view: l.view, past: l.past}.replicaProblems(v, got, l.now)
		if len(got) != 1 || got[0].Check != step.want {
			t.Errorf("%s: got %+v, want one problem with the check %s", step.name, got, step.want)
		}
	}
}
