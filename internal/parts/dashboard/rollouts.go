package dashboard

import (
	"context"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/rpc"
)

// followSets sends a client the latest roll-out of each deployment set, and then every update, until ctx is
// done.
func (d *Dashboard) followSets(ctx context.Context, to chan<- message) {
	d.cfg.Rollouts.Watch(ctx, func(r api.Rollout) {
		if r.Set == 0 {
			return
		}
		data, _ := rpc.AppendJSON(nil, r) // cannot fail, since r holds only strings and numbers
		select {
		case to <- message{event: "set", data: data}:
		case <-ctx.Done():
		}
	})
}
