package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationHealing runs the scenario of Replicas.RunWithHealing. With -seeds 1, it prints the transcript.
func TestSimulationHealing(t *testing.T) {
	t.Parallel()
	for n := range uint64(max(*seeds/2, 1)) {
		s := Replicas{Story: &storytest.Choices{Seed: *first + n}, Rules: simRules(t), Quiet: *seeds > 1}
		w, err := s.RunWithHealing()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Fatalf("-seeds 1 -first %d: %v", *first+n, err)
		}
	}
}

// TestPlantedInHealing is like TestPlanted, for the ranking of copies and the stored restart.
func TestPlantedInHealing(t *testing.T) {
	const test = "TestSimulationHealing"
	planttest.Find(t, []planttest.Bug{
		{
			Fault: "a healing keeps the older copy although it is sick",
			File:  "internal/cluster/replica_rank.go",
			Fix:   "cmp.Compare(b.worth, a.worth),",
			Test:  test, Violation: "copies serve",
		},
		{
			Fault: "a healing keeps the copy from before a restart",
			File:  "internal/cluster/replica_rank.go",
			Fix:   "trueFirst(a.knowsRestarts, b.knowsRestarts),",
			Test:  test, Violation: "has not kept the restarted copies",
		},
		{
			Fault:   "a healing removes the last copy that serves",
			File:    "internal/cluster/replica_schedule.go",
			Fix:     "s.removeUnlessStandIn(l, h, Cause{Kind: ByConflict})",
			Without: "s.removeCopy(l, h, Cause{Kind: ByConflict})",
			Test:    test, Violation: "only 0 copies serve",
		},
		{
			Fault:   "a scale removes the last copy that serves",
			File:    "internal/cluster/replica_schedule.go",
			Fix:     "s.removeUnlessStandIn(l, h, Cause{Kind: ByScale})",
			Without: "s.removeCopy(l, h, Cause{Kind: ByScale})",
			Test:    test, Violation: "only 0 copies serve",
		},
		{
			Fault:   "a running child is credited with a later restart",
			File:    "internal/cluster/replica_restart_records.go",
			Fix:     "case old == nil || old.PID != info.PID || info.isLaunching():",
			Without: "case true:",
			Test:    test, Violation: "has missed a restart",
		},
		{
			Fault: "a node that was away keeps its children from before a restart",
			File:  "internal/cluster/replica_schedule.go",
			Fix:   "s.reviewMissedRestarts(l)",
			Test:  test, Violation: "has missed a restart",
		},
		{
			Fault:   "missed restarts ignore the budget",
			File:    "internal/cluster/replica_restart_missed.go",
			Fix:     "InTurn: true, ",
			Without: "",
			Test:    test, Violation: "copies serve",
		},
		{
			Fault:   "a failed restart stays in force",
			File:    "internal/cluster/replica_restart_records.go",
			Fix:     "if hasSucceeded {",
			Without: "if true {",
			Test:    test, Violation: "a failed restart has replaced",
		},
		{
			Fault:   "a replica without a node withdraws a restart",
			File:    "internal/cluster/replica_restart_records.go",
			Fix:     "return n != nil && s.explainNoOrders(n)",
			Without: "return n == nil || s.explainNoOrders(n)",
			Test:    test, Violation: "has missed a restart",
		},
		{
			Fault: "a restart ends with the daemon that has accepted it",
			File:  "internal/cluster/replica_programs.go",
			Fix:   "s.abandonRestarts(p.layout)",
			Test:  test, Violation: "has missed a restart",
		},
	})
}

// missRestart cuts n3 off during a restart of mail:send, and calls beforeHealing before it ends the split.
func (l *restartLab) missRestart(beforeHealing func()) {
	l.w.Partition(nil, []string{"n3"})
	l.w.Run(time.Minute)
	l.wantRestart("mail:send", "ok", "ok")
	beforeHealing()
	l.w.Heal()
	l.w.Run(2 * time.Minute)
}

func TestMissedRestartSparesManualTask(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{IsOnAllNodes: true})
	l.missRestart(func() {
		n := l.w.Node("n3")
		task := n.copiesOf(l.send.name)[0]
		task.info.RunPolicy = cluster.RunOnce
		n.reportChild(task)
	})
	l.wantRunning(1, 2)
}

func TestMissedRestartAwaitsLock(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{IsOnAllNodes: true})
	l.missRestart(func() { l.w.Node("n3").Lock("mail", true) })
	l.wantRunning(1, 2)
	if v := l.view(l.send).Replicas; v[0].HasMissedRestart || !v[2].HasMissedRestart {
		t.Errorf("want only the replica on n3 to have missed the restart: %+v", v)
	}
	l.w.Node("n3").Lock("mail", false)
	l.w.Run(10 * time.Second)
	l.wantRunning(0, 3)
}

func TestMissedRestartAwaitsOtherReplicas(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{IsOnAllNodes: true})
	n := l.w.Node("n1")
	l.missRestart(func() { n.setHealth(n.copiesOf(l.send.name)[0], "status 500") })
	l.wantRunning(1, 2)
	n.setHealth(n.copiesOf(l.send.name)[0], "")
	l.w.Run(10 * time.Second)
	l.wantRunning(0, 3)
}

func TestWithdrawalKeepsEarlierRestart(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{IsOnAllNodes: true})
	l.missRestart(func() {
		l.setFailing(true)
		l.wantRestart("mail:send", "it has failed on", "not restarted")
		l.setFailing(false)
		l.control(l.w.Node("n2"), l.send, cluster.VerbStart, wholeProgram)
	})
	l.wantRunning(0, 3)
}

func TestRestartStaysStoredDespitePendingReplica(t *testing.T) {
	for name, restarted := range map[string]int{"mail:*": 4, "mail:far": 0} {
		l := newFarLab(t)
		l.w.Partition(nil, []string{"n3"})
		l.w.Run(time.Minute)
		if got := l.restart(name); got[0] == "ok" {
			t.Fatalf("restart %s: got %q, want an error for the pending replica", name, got)
		}
		l.w.Heal()
		l.w.Run(2 * time.Minute)
		l.wantRunning(4-restarted, restarted)
	}
}

// newFarLab returns a lab in which all nodes run mail:send, and only n3 has mail:far.
func newFarLab(t *testing.T) *restartLab {
	l := &restartLab{replicaLab: newReplicaLab(t)}
	l.addProgram("mail:far", process.ReplicaOptions{Count: 1}, Program{StartSecs: 1}, []*Node{l.w.Node("n3")})
	l.send = l.add("mail:send", process.ReplicaOptions{IsOnAllNodes: true})
	l.boot()
	l.began = l.w.now
	return l
}

func TestRestartOfOneReplicaIsNotStored(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.wantRestart("mail:send_1", "ok")
	l.wantRunning(2, 1)
}

func TestSpareStaysAfterFailedRestart(t *testing.T) {
	l := newSpareLab(t, process.ReplicaOptions{Count: 1})
	l.w.Node("n2").copiesOf(l.send.name)[0].prog.FailStart = true
	l.breakNewCopies(true, "n3", "n4")
	if got := l.restart("mail:send"); len(got) != 1 || !strings.Contains(got[0], "it has failed on") {
		t.Fatalf("got %q, want the failure of the replica", got)
	}
	if v := l.view(l.send); l.fewest != 1 || len(v.Surplus) != 1 || !v.Surplus[0].IsStandIn {
		t.Fatalf("%d served at the worst moment, want the spare to stay:\n%s", l.fewest, describeProgram(v))
	}
	l.breakNewCopies(false, "n3", "n4")
	for _, n := range l.w.nodes {
		for _, ch := range n.copiesOf(l.send.name) {
			ch.prog.FailStart = false
		}
	}
	l.wantRestart("mail:send", "ok")
	l.wantEnd(1)
}

func TestScaleToZeroEndsStandIn(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	n := l.w.Node("n1")
	n.setHealth(n.copiesOf(l.send.name)[0], "status 500")
	l.w.Run(time.Second)
	l.wantSuccess(scaleTo(l.send, 1))
	l.wait()
	l.wantRunning(3, 0)
	l.wantSuccess(scaleTo(l.send, 0))
	l.wantRunning(0, 0)
}
