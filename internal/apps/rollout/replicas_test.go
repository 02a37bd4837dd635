package rollout

import (
	"errors"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestReplicaPlansFollowTheRollout(t *testing.T) {
	count := func(n int) *process.ReplicaOptions { return &process.ReplicaOptions{Count: n} }
	request := Request{Nodes: []string{"n1", "n2"}, Replicas: []cluster.ReplicaChange{
		{Before: count(1), After: count(3), Added: map[int]string{1: "n2", 2: "n1"}},
		{Before: count(4), After: count(2)},
		{Before: count(2)},
	}}
	tests := []struct {
		state Rollout
		want  string
	}{
		{Rollout{Phase: Preparing}, "[1 4 2]"},
		{Rollout{Phase: Changing, StartedNodes: 1}, "[1 map[2:n1] 4 2]"},
		{Rollout{Phase: Changing, StartedNodes: 2}, "[1 map[1:n2 2:n1] 4 2]"},
		{Rollout{Phase: Changing, StartedNodes: 2, Stage: Starting}, "[3 2 0]"},
		{Rollout{Phase: Launching, StartedNodes: 2}, "[3 2 0]"},
		{Rollout{Phase: RollingBack, StartedNodes: 2}, "[1 4 2]"},
		{Rollout{Phase: RollingBack, StartedNodes: 2, Stage: Starting}, "[1 4 2]"},
		{Rollout{Phase: RolledBack}, "[]"},
		{Rollout{Phase: Done}, "[]"},
	}
	for _, test := range tests {
		r := test.state
		r.Request = request
		var got []any
		for _, plan := range r.ReplicaPlans() {
			got = append(got, plan.Options.Count)
			if len(plan.Added) > 0 {
				got = append(got, plan.Added)
			}
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("phase %d, stage %d, %d nodes: got %v, want %s", r.Phase, r.Stage, r.StartedNodes, got, test.want)
		}
	}
}

func TestIsOutdated(t *testing.T) {
	old, next := Version{Number: 1}, Version{Number: 2}
	trial := &Trial{Version: next}
	tests := []struct {
		name, node string
		phase      Phase
		inventory  Inventory
		want       bool
	}{
		{"before its turn", "n1", Changing, Inventory{Committed: old}, false},
		{"on trial", "n1", Changing, Inventory{Committed: old, Trial: trial}, false},
		{"left out", "n2", Changing, Inventory{Committed: old}, true},
		{"rolling back in turn", "n1", RollingBack, Inventory{Committed: old, Trial: trial, Unsure: true}, false},
		{"missed the rollback", "n1", RolledBack, Inventory{Committed: old, Trial: trial}, true},
		{"failed to roll back", "n1", RollbackFailed, Inventory{Committed: old, Behind: "disk full"}, true},
		{"missed the roll-out", "n2", Done, Inventory{Committed: old}, true},
		{"caught up", "n2", Done, Inventory{Committed: next}, false},
	}
	for _, test := range tests {
		r := Rollout{Request: Request{Nodes: []string{"n1"}, To: next}, From: old, Phase: test.phase}
		if got := r.IsOutdated(test.node, test.inventory); got != test.want {
			t.Errorf("%s: got %t, want %t", test.name, got, test.want)
		}
	}
}

// While one node soaks, a replica may move to a node that has already confirmed.
func TestConfirmationRepeatsAfterSoak(t *testing.T) {
	runScenarios(t, 2, func(s *scenario) {
		s.replicas = make([]cluster.ReplicaChange, 1)
		s.decide = func(task Task, outcome *Outcome) {
			if task.Action == Confirm && task.Rollout.Round < 2 {
				outcome.Checked = 1
			} else if task.Action == Confirm {
				outcome.Err = errors.New("web_1 is FATAL")
			}
		}
		s.begin("n1", 1, "")
		s.want("n2", "back", "n1:2 n2:2 n2:1 n1:1")
	})
}

func TestConfirmationRepeatsAfterLoss(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.replicas = make([]cluster.ReplicaChange, 1)
		lastRound := -1
		s.decide = func(task Task, _ *Outcome) {
			if task.Action == Confirm {
				lastRound = task.Rollout.Round
			}
		}
		s.begin("n1", 1, "")
		s.runUntil(func() bool { return lastRound == 0 })
		s.kill(s.host("n3"))
		s.want("n2", "done", "n1:2 n2:2 n3:2")
		if lastRound != 1 {
			t.Errorf("the last round is %d, want 1", lastRound)
		}
	})
}
