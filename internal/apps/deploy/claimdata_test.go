package deploy

import (
	"errors"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// busyKeeper sees the data of each app as moving.
type busyKeeper struct{ DataKeeper }

func (busyKeeper) Busy(string) bool { return true }

func TestFirstClaimOfAnotherNodeIsNoMove(t *testing.T) {
	for _, tt := range []struct {
		dataNode   string
		generation int64
		want       error
	}{
		{dataNode: "other", generation: 1},
		{dataNode: "other", want: errDataBusy},
		{dataNode: "local", generation: 1, want: errDataBusy},
	} {
		a := &apps{local: &localNode{NodeName: "local"}, data: busyKeeper{}}
		var task rollout.Task
		task.Rollout.DataNode, task.Rollout.DataGeneration = tt.dataNode, tt.generation
		if err := a.claimData(t.Context(), config.App{}, task); !errors.Is(err, tt.want) {
			t.Errorf("data node %s, new generation %d: got %v, want %v", tt.dataNode, tt.generation, err, tt.want)
		}
	}
}
