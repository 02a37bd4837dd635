package dashboard

import (
	"context"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/rpc"
)

// followSets sends a page the latest roll-out of each set, and again with each step, until ctx ends.
func (d *Dashboard) followSets(ctx context.Context, to chan<- message) {
	d.cfg.Rollouts.Watch(ctx, func(r api.Rollout) {
		if r.Set == 0 {
			return
		}
		data, _ := rpc.AppendJSON(nil, r) // it has only texts and numbers
		select {
		case to <- message{event: "set", data: data}:
		case <-ctx.Done():
		}
	})
}
