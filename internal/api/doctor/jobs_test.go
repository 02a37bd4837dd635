package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

func TestProblemOfJobFollowsItsOutcome(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name    string
		state   process.State
		result  process.Result
		nextRun time.Time
		want    Check
	}{
		{"failed", process.Exited, process.RunFailed, now, Exited},
		{"failed, and runs again", process.Running, process.RunFailed, now, Exited},
		{"failed before an upgrade", process.Exited, "", now, Exited},
		{"missed after a failure", process.Exited, process.RunMissed, now, Missed},
		{"missed, and stopped", process.Stopped, process.RunMissed, time.Time{}, ""},
		{"succeeded", process.Running, process.RunSucceeded, now, ""},
	} {
		i := &process.Info{Name: "job", State: c.state, NextRun: c.nextRun, Outcome: process.Outcome{Result: c.result}}
		var got Check
		for _, p := range StandaloneProcess(i, now) {
			got += p.Check
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestFailedRunHasItsNodeBeforeItIsShared(t *testing.T) {
	v := &cluster.View{}
	for _, nick := range []string{"n1", "n2"} {
		id := cluster.Identity{Identifier: nick + ":9001", Nick: nick}
		v.Instances = append(v.Instances, &cluster.InstanceView{Identity: id, State: cluster.InstanceRunning})
	}
	for node, want := range map[string]string{"": "n1:9001", "n2": "n2:9001"} {
		info := &cluster.ProcessInfo{Job: true, NextRun: 1}
		info.Outcome = process.Outcome{Result: process.RunFailed, Node: node}
		job := &cluster.ProcessView{Infos: []cluster.ProcessAt{{Identifier: "n1:9001", Info: info}}}
		job.Rules.Partition = rules.Quorum
		if got := withOutcomes(v, job, localStart, nil); len(got) != 1 || got[0].At != want {
			t.Errorf("outcome of %q: got %+v, want one problem at %s", node, got, want)
		}
	}
}

func TestWrongClockIsReportedForAWhile(t *testing.T) {
	var clocks JobClocks
	now := time.Now()
	clocks.Observe(&process.RunChanged{ClockError: time.Hour}, now)
	if early, late := clocks.Problems(now), clocks.Problems(now.Add(clockWarningPeriod)); len(early) != 1 || late != nil {
		t.Errorf("got %v and later %v, want one warning and later none", early, late)
	}
}

func TestMissKeepsTheAgeOfAFailingJob(t *testing.T) {
	var o process.Outcome
	for i, result := range []process.Result{process.RunSucceeded, process.RunFailed, process.RunMissed, process.RunFailed} {
		o = process.Outcome{Result: result, Time: int64(100 + i)}.Following(o)
	}
	if got := outcomeProblem(&process.Info{Outcome: o}, localStart).Since.Unix(); got != 101 {
		t.Errorf("got %d, want the time of the first failure", got)
	}
}

func TestMissedJobNeedsAMajorityToStart(t *testing.T) {
	found := []Problem{
		outcomeProblem(&process.Info{Group: "shop", Name: "job", Outcome: process.Outcome{Result: process.RunMissed}},
			localStart),
		{Severity: Error, Check: Majority, Node: "n1"},
		{Severity: Error, Check: Lost, Name: "n3", Instance: AbsentInstance, Command: "supervisorctl why n3"},
	}
	for self, want := range map[string]string{"n1": "supervisorctl why n3", "n2": "supervisorctl start shop:job"} {
		if got := Merge(self, found)[0].Command; got != want {
			t.Errorf("on %s: got %q, want %q", self, got, want)
		}
	}
}

func TestDelayedRunGetsNoAdviceToStart(t *testing.T) {
	const due = 1000
	for _, c := range []struct {
		name       string
		delayedRun int64
		waiter     cluster.InstanceState
		want       string
		isLost     bool
	}{
		{"waits", due, cluster.InstanceRunning, "is delayed: ", false},
		{"a later run waits", due + 60, cluster.InstanceRunning, "is delayed, and the one before was missed: ", false},
		{"the waiting node is lost", due, cluster.InstanceStopped, "run was missed: ", true},
		{"nothing waits", 0, cluster.InstanceRunning, "run was missed: ", true},
	} {
		v := &cluster.View{Instances: []*cluster.InstanceView{
			{Identity: cluster.Identity{Identifier: "n1:9001", Nick: "n1"}, State: cluster.InstanceRunning},
			{Identity: cluster.Identity{Identifier: "n2:9001", Nick: "n2"}, State: c.waiter},
		}}
		idle := cluster.ProcessInfo{Job: true, NextRun: 1, Outcome: process.Outcome{Result: process.RunMissed, Time: due}}
		waiting := idle
		waiting.DelayedRun = c.delayedRun
		job := &cluster.ProcessView{Infos: []cluster.ProcessAt{
			{Identifier: "n1:9001", Info: &idle}, {Identifier: "n2:9001", Info: &waiting},
		}}
		job.Rules.Partition = rules.Quorum
		found := withOutcomes(v, job, localStart, nil)
		withoutMajority := []Problem{found[0], {Node: "n1", Check: Majority, Severity: Error}}
		adviseMajorityFirst("n1", withoutMajority)
		for _, p := range []Problem{found[0], withoutMajority[0]} {
			advisesStart := strings.Contains(p.Hint+p.Command, localStart)
			if p.Check != Missed || !strings.Contains(p.Problem, c.want) || advisesStart != c.isLost {
				t.Errorf("%s: got %s: %s; %s", c.name, p.Check, p.Problem, p.Hint)
			}
		}
	}
}
