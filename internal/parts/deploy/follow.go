package deploy

import (
	"context"
	"maps"
	"reflect"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// followLimit is how long a follower waits for the next line before it gets an answer.
const followLimit = 20 * time.Second

// holdUntilPrepared calls release when all nodes have the content of a roll-out, or will never need it.
func (d *driver) holdUntilPrepared(r rollout.Rollout, release func()) {
	d.spawn(func() {
		defer release()
		_, _ = d.await(d.ctx, func(now *snapshot) bool { // an error means that the daemon ends
			known := latest(now.Rollouts, r.Subject)
			return known.ID.Serial > r.ID.Serial || known.ID.Serial == r.ID.Serial && known.Phase != rollout.Preparing
		})
	})
}

// Follow implements api.Rollouts.
func (d *driver) Follow(ctx context.Context, subject rollout.Subject, serial, seen int) (api.Rollout, error) {
	patience, cancel := context.WithTimeout(ctx, followLimit)
	defer cancel()
	now, err := d.await(patience, func(now *snapshot) bool {
		r := latest(now.Rollouts, subject)
		return r.ID.Serial > serial || r.ID.Serial == serial &&
			(serial == 0 || r.Phase.Ended() || len(r.Lines()) > seen)
	})
	switch r := latest(now.Rollouts, subject); {
	case err != nil && (ctx.Err() != nil || patience.Err() == nil):
		return api.Rollout{}, err
	case r.ID.Serial == serial || serial == 0:
		return api.RolloutOf(d.withMissing(ctx, r)), nil
	case r.ID.Serial < serial: // the news is still to come
		return api.Rollout{Serial: serial, State: rollout.Preparing.State()}, nil
	case now.replaced[subject].ID.Serial == serial && now.replaced[subject].Phase.Ended():
		return api.RolloutOf(now.replaced[subject]), nil
	case r.FromID.Serial == serial:
		return api.Rollout{
			Serial: serial,
			State:  rollout.Done.State(),
			Lines:  []string{subject.Title(r.From) + " is in use"},
		}, nil
	default:
		const text = "a later roll-out has taken its place"
		return api.Rollout{Serial: serial, State: rollout.Back.State(), Text: text, Lines: []string{text}}, nil
	}
}

// replacedBy returns the field replaced of the next snapshot, which has the given roll-outs.
func (s *snapshot) replacedBy(next []rollout.Rollout) map[rollout.Subject]rollout.Rollout {
	replaced := map[rollout.Subject]rollout.Rollout{}
	maps.Copy(replaced, s.replaced)
	for _, r := range s.Rollouts {
		if latest(next, r.Subject).ID != r.ID {
			replaced[r.Subject] = r
		}
	}
	return replaced
}

// Watch implements api.Rollouts.
func (d *driver) Watch(ctx context.Context, changed func(api.Rollout)) {
	var known []rollout.Rollout
	_, _ = d.await(ctx, func(now *snapshot) bool { // it ends only with ctx or the daemon
		for _, r := range now.Rollouts {
			if !reflect.DeepEqual(r, latest(known, r.Subject)) {
				changed(api.RolloutOf(r))
			}
		}
		known = now.Rollouts
		return false
	})
}
