package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// TestFollowOvertakenRollout checks that a client does not take the success of the other side of a partition for that
// of its own roll-out, and does not wait for a serial that never comes.
func TestFollowOvertakenRollout(t *testing.T) {
	request := rollout.Request{Subject: rollout.NewSubject(rollout.Set, rollout.MainSet), Nodes: []string{"n1"}}
	own := rollout.Rollout{ID: rollout.ID{Serial: 3, Master: "n1"}, Request: request, Phase: rollout.Changing}
	before := snapshot{Saved: rollout.Saved{Rollouts: []rollout.Rollout{own}}}
	for _, serial := range []int{2, 3, 4} {
		winner := []rollout.Rollout{{
			ID:      rollout.ID{Serial: serial, Master: "n2"},
			FromID:  rollout.ID{Serial: serial - 1, Master: "n2"},
			Request: request,
			Phase:   rollout.Done,
		}}
		d := &driver{localNode: &localNode{ctx: t.Context()}, deps: &Deps{Hooks: new(base.Hooks)}}
		d.latest.Store(&snapshot{Saved: rollout.Saved{Rollouts: winner}, replaced: before.replacedBy(winner)})
		got, err := d.Follow(t.Context(), request.Subject, own.ID.Serial, 0)
		if err != nil || got.State != rollout.RolledBack.State() {
			t.Errorf("the winner has the serial %d: got %+v, %v", serial, got, err)
		}
	}
}
