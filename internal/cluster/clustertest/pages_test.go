package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
)

// breakPages gives a bad page to the replicas that start on the given nodes from now on, and repairs the other nodes.
func (l *spareLab) breakPages(nicks string) {
	for _, n := range l.w.nodes {
		n.pages.isBroken = strings.Contains(nicks, n.label)
	}
}

func (l *spareLab) wantServing(count int) {
	l.t.Helper()
	if got := l.countServing(l.send); got != count {
		l.t.Fatalf("%d serve in the end, want %d\n%s", got, count, l.w.Transcript())
	}
}

func TestRestartHaltsAtBadPage(t *testing.T) {
	for name, c := range map[string]struct {
		options process.ReplicaOptions
		serving int
	}{
		"spare":    {options: process.ReplicaOptions{Count: 1}, serving: 1},
		"siblings": {options: process.ReplicaOptions{Count: 3}, serving: 2},
		"alone":    {options: process.ReplicaOptions{Count: 1, MaxPerNode: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newSpareLab(t, c.options)
			l.breakPages("n2 n3 n4")
			err := l.restartFrom("n3", false)
			l.wantEnd(c.serving)
			if !strings.Contains(fmt.Sprint(*err), "its page is bad") {
				t.Errorf("the restart ends with %v, want the page", *err)
			}
			l.restartFrom("n3", false) // Repeating the command costs no further replica.
			l.wantEnd(c.serving)

			err = l.restartFrom("n3", true)
			l.wantEnd(0)
			if *err != nil {
				t.Errorf("the forced restart fails: %v", *err)
			}
			l.breakPages("")
			err = l.restartFrom("n3", false)
			l.wantEnd(0)
			l.wantServing(c.options.Count)
			if *err != nil {
				t.Errorf("the restart that repairs the pages fails: %v", *err)
			}
		})
	}
}

func TestDrainHaltsAtBadPage(t *testing.T) {
	for _, count := range []int{1, 3, 4} {
		l := newSpareLab(t, process.ReplicaOptions{Count: count})
		holder := l.w.Node("n2")
		before := holder.countServing(l.send.name)
		l.breakPages("n3 n4")
		l.drainHolder(false)
		l.wantEnd(max(count-1, 1))
		l.wantServing(count)
		if got := l.view(l.send).Replicas[0].HeldBack; !strings.Contains(got, "its page is bad") {
			t.Errorf("the replica is held back by %q, want the page", got)
		}

		l.breakPages("")
		l.wantEnd(max(count-1, 1))
		if got := holder.countServing(l.send.name); got != before {
			t.Errorf("%d of %d replicas have stayed until the drain is repeated", got, before)
		}
		l.drainHolder(false)
		l.wantEnd(max(count-1, 1))
		l.wantServing(count)
		if got := holder.countServing(l.send.name); got != 0 {
			t.Errorf("%d replicas stay after the repeated drain", got)
		}
	}
}

// TestFailedMoveWithLostMaster loses the Master after each event of a drain whose replica has to return.
func TestFailedMoveWithLostMaster(t *testing.T) {
	t.Parallel()
	for events, isOver := 0, false; !isOver; events++ {
		l := newSpareLab(t, process.ReplicaOptions{Count: 2})
		l.breakPages("n3 n4")
		l.drainHolder(false)
		for range events {
			if !l.w.runNextEvent(l.began + time.Minute) {
				t.Fatal("the replica does not return")
			}
		}
		isOver = l.fewest == 1 && l.countServing(l.send) == 2
		l.w.Node("n1").Kill()
		l.wantEnd(1)
		l.wantServing(2)
	}
}

func TestRebalanceHaltsAtBadPage(t *testing.T) {
	l := newSpareLab(t, process.ReplicaOptions{Count: 6})
	l.w.Node("n4").Kill()
	l.wait()
	l.w.Node("n4").Start()
	l.wait()
	l.fewest = 6
	l.breakPages("n4")
	for _, n := range l.w.nodes[:2] { // The Master learns of the failure before the other node.
		var err error
		n.requestWithCallback(cluster.Rebalance{}, func(r cluster.Reply) { err = r.Err })
		l.w.Run(time.Minute)
		if !strings.Contains(fmt.Sprint(err), "has failed on n4: its page is bad") {
			t.Errorf("on %s, the rebalance ends with %v, want the page", n.label, err)
		}
	}
	l.wantEnd(5)
	l.wantServing(6)
}

func TestLastReplicaLeavesSickNodeBesideSpare(t *testing.T) {
	for broken, want := range map[string]string{"": "n3", "n3 n4": "n2"} {
		l := newSpareLab(t, process.ReplicaOptions{Count: 1})
		l.breakPages(broken)
		plan := cluster.ReplicaPlan{Program: l.send.name, Options: l.view(l.send).Options, EnforcesLimit: true, Sick: []string{"n2"}}
		for _, plans := range [][]cluster.ReplicaPlan{{plan}, nil} {
			for _, n := range l.w.nodes {
				n.step(cluster.LocalReplicaPlans{Plans: plans})
			}
			l.w.Run(30 * time.Second)
		}
		l.wantEnd(1)
		l.wantNodes(l.send, want)
	}
}

// TestPlantedInGate is like TestPlanted, for the commands that halt at a bad page.
func TestPlantedInGate(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:   "a moved replica stays where its page is bad",
			File:    "internal/cluster/replica_gate.go",
			Fix:     "case h.info.Gate.HasFailed:",
			Without: "case false:",
			Test:    "TestDrainHaltsAtBadPage", Violation: "serve in the end",
		},
		{
			Fault:   "a repeated restart takes the next replica",
			File:    "internal/cluster/replica_gate.go",
			Fix:     "case h == nil, h.gate().HasFailed:",
			Without: "case h == nil:",
			Test:    "TestRestartHaltsAtBadPage", Violation: "served at the worst moment",
		},
	})
}
