package clustertest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
)

const taskDuration = 10 * time.Minute

// A taskLab has a manual task that n2 and n3 can run, and that a user has started.
type taskLab struct {
	*replicaLab
	task *programModel
	runs int
}

func newTaskLab(t *testing.T, o process.ReplicaOptions, prepare func(*taskLab)) *taskLab {
	l := &taskLab{replicaLab: newReplicaLab(t)}
	o.BeginsStopped = true
	l.task = l.addProgram("shop:task", o, Program{StartSecs: 1, ExitsAfter: taskDuration}, l.w.nodes[1:])
	for _, n := range l.w.nodes[1:] {
		n.findSection(l.task.name).IsManualTask = true
	}
	l.boot()
	l.w.onSpawn = func(*Node, *child) { l.runs++ }
	if prepare != nil {
		prepare(l)
	}
	l.start()
	return l
}

func (l *taskLab) start() {
	l.w.Node("n1").SendRequest(cluster.StartProcesses{Namespec: "shop:task"})
	l.w.Run(time.Minute)
}

func (l *taskLab) wantRuns(want int) {
	l.t.Helper()
	l.w.Run(2 * time.Minute)
	if l.runs != want {
		l.t.Fatalf("the task has begun %d runs, want %d", l.runs, want)
	}
}

func TestTaskFinishesOnDrainedNode(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 1}, nil)
	l.w.Node("n2").SetAvailability(cluster.Draining)
	l.wantRuns(1)
	l.wantNodes(l.task, "n2")
	l.w.Run(taskDuration)
	l.wantRuns(1)
	l.start()
	l.wantNodes(l.task, "n3")
}

func TestTaskOnAllNodesFinishesOnDrainedNode(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{IsOnAllNodes: true}, nil)
	n := l.w.Node("n2")
	n.SetAvailability(cluster.Draining)
	l.wantRuns(2)
	if n.countServing(l.task.name) != 1 {
		t.Error("the drain has ended the run")
	}
	l.w.Run(taskDuration)
	n.SetAvailability(cluster.Serving)
	l.wantRuns(2)
}

func TestTaskIsNotRepeatedAfterLossOfNode(t *testing.T) {
	for reason, delay := range map[string]time.Duration{"was lost": 0, "has succeeded": taskDuration} {
		t.Run(reason, func(t *testing.T) {
			l := newTaskLab(t, process.ReplicaOptions{Count: 1}, nil)
			l.w.Run(delay)
			l.w.Node("n2").Kill()
			l.wantRuns(1)
			l.w.Node("n1").Kill()
			l.w.Node("n3").Kill()
			l.bootAll()
			l.wantRuns(1)
			if got := l.view(l.task).Replicas[0].Reason; !strings.Contains(got, reason) {
				t.Errorf("the reason is %q, want it to contain %q", got, reason)
			}
			l.start()
			l.wantRuns(2)
		})
	}
}

func TestTaskSurvivesSplit(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 1}, nil)
	l.w.Partition(nil, []string{"n2"})
	l.wantRuns(1)
	l.w.Heal()
	l.wantRuns(1)
	l.wantNodes(l.task, "n2")
}

func TestTaskIsNotRebalanced(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 2}, func(l *taskLab) {
		l.w.Node("n3").Kill()
		l.wait()
	})
	l.w.Node("n3").Start()
	l.wantRuns(2)
	l.wantSuccess(cluster.Rebalance{})
	l.wantRuns(2)
	l.wantNodes(l.task, "n2 n2")
}

func TestTaskThatFailsIsNotTriedElsewhere(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 1}, func(l *taskLab) {
		l.w.Node("n2").copiesOf(l.task.name)[0].prog.FailStart = true
	})
	l.wantRuns(1)
	if got := l.view(l.task).Replicas[0]; got.Nick != "n2" || got.Info.State != process.Fatal {
		t.Errorf("want the task to be FATAL on n2: %+v", got)
	}
}

func TestFailureOfTaskOutlastsItsNode(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 1}, nil)
	l.w.Node("n2").Crash("shop:task_0")
	l.wantRuns(1)
	l.w.Node("n2").Kill()
	l.wantRuns(1)
	l.cutPower()
	l.bootAll()
	l.wantRuns(1)
	if !l.view(l.task).IsDegraded() {
		t.Fatal("the failure is forgotten")
	}
	l.wantSuccess(cluster.StopProcesses{Namespec: "shop:task", Wait: true})
	if l.view(l.task).IsDegraded() {
		t.Error("the failure outlasts a stop")
	}
}

func TestTaskWaitsForVerdictOfRollout(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 1}, nil)
	l.w.Run(taskDuration)
	setPlans := func(plans ...cluster.ReplicaPlan) {
		for _, n := range l.w.nodes {
			n.step(cluster.LocalReplicaPlans{Plans: plans})
		}
	}
	setPlans(cluster.ReplicaPlan{Program: l.task.name, Options: l.view(l.task).Options, IsOnTrial: true})
	var reply *cluster.Reply
	start := cluster.StartProcesses{Namespec: "shop:task", Wait: true}
	l.w.Node("n3").requestWithCallback(start, func(r cluster.Reply) { reply = &r })
	l.wantRuns(1)
	setPlans()
	l.wantRuns(2)
	if reply == nil || reply.Err != nil {
		t.Errorf("got the reply %+v, want a success", reply)
	}
}

// In some of these restarts, n3's request for the next run reaches the Master before n2's report of the stop.
func TestEachRestartRunsTask(t *testing.T) {
	l := newTaskLab(t, process.ReplicaOptions{Count: 1}, nil)
	const restarts = 100
	for range restarts {
		l.w.Node("n3").SendRequest(cluster.RestartProcesses{Namespec: "shop:task"})
		l.w.Run(3 * time.Second)
	}
	l.wantRuns(1 + restarts)
}

// TestSimulationTasks plays random requests and faults, and counts the runs of a manual task against its requests.
func TestSimulationTasks(t *testing.T) {
	t.Parallel()
	for seed := *first; seed < *first+uint64(max(*seeds/4, 1)) && !t.Failed(); seed++ {
		t.Run(fmt.Sprintf("-seeds 1 -first %d", seed), func(t *testing.T) {
			dice := rand.New(rand.NewPCG(seed, 12))
			options := []process.ReplicaOptions{{Count: 1}, {Count: 2}, {IsOnAllNodes: true}}[dice.IntN(3)]
			l := newTaskLab(t, options, nil)
			l.w.upgrades = 211
			requested := len(l.view(l.task).Replicas)
			for range 8 {
				requested += l.playStep(dice)
				l.wantRuns(requested)
			}
		})
	}
}

// playStep plays one request or fault, and returns the number of runs that it has asked for.
func (l *taskLab) playStep(dice *rand.Rand) (runs int) {
	n := l.w.nodes[dice.IntN(len(l.w.nodes))]
	request := cluster.ControlReplicas{Names: []process.Namespec{l.task.name}, Wait: true}
	switch dice.IntN(10) {
	case 0:
		runs = len(l.view(l.task).Replicas) - l.countServing(l.task)
		n.SendRequest(request)
	case 1:
		runs = len(l.view(l.task).Replicas)
		request.Verb = cluster.VerbRestart
		request.InTurn = dice.IntN(2) == 0
		n.SendRequest(request)
	case 2:
		n.Kill()
		l.w.Run(time.Minute)
		n.Start()
	case 3:
		l.cutPower()
		l.bootAll()
	case 4:
		l.w.Partition(nil, []string{n.id.Nick})
		l.w.Run(time.Minute)
		l.w.Heal()
	case 5:
		n.SetAvailability(cluster.Draining)
		l.w.Run(taskDuration)
		n.SetAvailability(cluster.Serving)
	case 6:
		n.SendRequest(cluster.Scale{Counts: []cluster.ReplicaCount{{Program: l.task.name, Count: 1 + dice.IntN(3)}}})
		l.w.Run(taskDuration)
	case 7:
		for _, ch := range n.copiesOf(l.task.name) {
			n.Crash(ch.info.Namespec().String())
		}
	case 8:
		runs = l.loseNodeAtSpawn()
	default:
		l.w.Run(taskDuration)
	}
	l.w.Run(7 * time.Second) // No run ends at the very moment of a later step.
	return runs
}

// loseNodeAtSpawn restarts a task that has one replica, and kills its node before any other node learns of the new run.
// It returns the number of runs that it has asked for.
func (l *taskLab) loseNodeAtSpawn() (runs int) {
	if len(l.view(l.task).Replicas) != 1 {
		return 0
	}
	count := l.w.onSpawn
	l.w.onSpawn = func(n *Node, ch *child) {
		count(n, ch)
		l.w.onSpawn = count
		l.w.Partition(nil, []string{n.id.Nick})
		l.w.after(0, n.Kill)
		l.w.after(time.Minute, l.w.Heal)
		l.w.after(time.Minute, n.Start)
	}
	l.w.Node("n1").SendRequest(cluster.RestartProcesses{Namespec: "shop:task"})
	l.w.Run(2 * time.Minute)
	return 1
}

// TestPlantedInTasks is like TestPlanted, for the runs of manual tasks.
func TestPlantedInTasks(t *testing.T) {
	planttest.Find(t, []planttest.Bug{{
		Fault:   "a new replica of a manual task runs for an earlier start",
		File:    "internal/cluster/replica_tasks.go",
		Fix:     "hasProcess && h.info.Replica.Request < r.request.Clock",
		Without: "hasProcess || true",
		Test:    "TestSimulationTasks", Violation: "the task has begun",
	}, {
		Fault:   "a run is repeated if its node dies before it reports the spawn",
		File:    "internal/cluster/replica_tasks.go",
		Fix:     "; run.Value == settings.Pending {",
		Without: "; false {",
		Test:    "TestSimulationTasks", Violation: "the task has begun",
	}, {
		Fault:   "the Master takes the old child of a restarted task for the new run",
		File:    "internal/cluster/replica_tasks.go",
		Fix:     "isCurrent := h.node == s.self",
		Without: "isCurrent := true",
		Test:    "TestEachRestartRunsTask", Violation: "the task has begun",
	}, {
		Fault:   "a reboot clears the failure of a manual task",
		File:    "internal/cluster/replica_tasks.go",
		Fix:     "run.Value = settings.Failed",
		Without: "run.Value = settings.Begun",
		Test:    "TestFailureOfTaskOutlastsItsNode", Violation: "the failure is forgotten",
	}, {
		Fault:   "a manual task runs a version that is on trial",
		File:    "internal/cluster/replica_schedule.go",
		Fix:     ", s.awaitsVerdict(l, r):",
		Without: ":",
		Test:    "TestTaskWaitsForVerdictOfRollout", Violation: "the task has begun",
	}})
}
