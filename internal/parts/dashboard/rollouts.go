package dashboard

import (
	"context"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/rpc"
)

// followRollouts sends a client the latest roll-out of each set, app and release that its user may see, and then
// every update, until ctx is done.
func (d *Dashboard) followRollouts(ctx context.Context, user scope, to chan<- message) {
	d.cfg.Rollouts.Watch(ctx, func(r api.Rollout) {
		if !user.isUnrestricted() && (r.Set != 0 || !d.hasRelease(ctx, r.Name)) {
			return
		}
		event := "rollout"
		if r.Set != 0 {
			event = "set"
		}
		data, _ := rpc.AppendJSON(nil, r) // cannot fail, since r holds only strings and numbers
		select {
		case to <- message{event: event, data: data}:
		case <-ctx.Done():
		}
	})
}

// hasRelease reports whether an app or a release of this name exists, and the caller may see it.
func (d *Dashboard) hasRelease(ctx context.Context, name string) bool {
	if d.cfg.Rollouts == nil {
		return false
	}
	_, err := d.cfg.Rollouts.Releases(ctx, []string{name})
	return err == nil
}
