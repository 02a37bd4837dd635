package methods

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestPhaseOf(t *testing.T) {
	for want, r := range map[string]rollout.Rollout{
		"preparing":    {Phase: rollout.Migrating},
		"migrating":    {Phase: rollout.Migrating, Request: rollout.Request{MigrationTimeout: 1}},
		"updating":     {Phase: rollout.Changing},
		"checking":     {Phase: rollout.Changing, Stage: rollout.Confirming},
		"rolling_back": {Phase: rollout.RollingBack},
		"finishing":    {Phase: rollout.Launching},
		"":             {Phase: rollout.RolledBack},
	} {
		if got := PhaseOf(r); string(got) != want {
			t.Errorf("phase %d, stage %d: got %q, want %q", r.Phase, r.Stage, got, want)
		}
	}
}

func TestRolloutOfReportsProgress(t *testing.T) {
	for _, tt := range []struct {
		rollout    rollout.Rollout
		states     string
		rollbackTo int
	}{
		{rollout.Rollout{Phase: rollout.Changing, StartedNodes: 2, HealthyNodes: 1}, "healthy changing waiting", 5},
		{rollout.Rollout{Phase: rollout.RollingBack, StartedNodes: 2, FailedNode: "b"}, "rolling_back failed unchanged", 5},
		{rollout.Rollout{Phase: rollout.RolledBack, StartedNodes: 1}, "rolled_back unchanged unchanged", 3},
		{rollout.Rollout{Phase: rollout.RollbackFailed, StartedNodes: 2, FailedNode: "b"}, "unknown failed unchanged", 3},
		{
			rollout.Rollout{Phase: rollout.Done, StartedNodes: 3, HealthyNodes: 3, LeftOut: []string{"b"}},
			"healthy left_out healthy", 5,
		},
		{
			rollout.Rollout{Phase: rollout.Done, StartedNodes: 3, HealthyNodes: 3, Request: rollout.Request{IsFinal: true}},
			"changed changed changed", 5,
		},
	} {
		t.Run(tt.states, func(t *testing.T) {
			tt.rollout.Nodes = []string{"a", "b", "c"}
			tt.rollout.From = rollout.Version{Number: 5, Replaces: 3}
			tt.rollout.To = rollout.Version{Number: 7, Replaces: 5}
			got := RolloutOf(tt.rollout)
			var states []string
			for _, node := range got.Progress {
				states = append(states, node.State)
			}
			if strings.Join(states, " ") != tt.states || got.RollbackTo != tt.rollbackTo {
				t.Errorf("got %v and a rollback to %d, want [%s] and %d", states, got.RollbackTo, tt.states, tt.rollbackTo)
			}
		})
	}
}
