package deploy

import (
	"context"
	"maps"
	"reflect"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// followTimeout is how long Follow waits for a new progress line before it responds with the unchanged state.
const followTimeout = 20 * time.Second

// holdUntilPrepared calls release in the background once all nodes have fetched the content of a roll-out, or
// will never need it.
func (d *driver) holdUntilPrepared(r rollout.Rollout, release func()) {
	d.spawn(func() {
		defer release()
		_, _ = d.await(d.ctx, func(now *snapshot) bool { // An error means that the daemon is stopping.
			known := rolloutFor(now.Rollouts, r.Subject)
			return now.replaced[r.Subject].ID == r.ID ||
				known.ID.Serial > r.ID.Serial || known.ID.Serial == r.ID.Serial && known.Phase != rollout.Preparing
		})
	})
}

// subjectToFollow returns the app or the release with a name, whichever was rolled out last.
func (s *snapshot) subjectToFollow(name string) rollout.Subject {
	app, release := rollout.NewSubject(rollout.App, name), rollout.NewSubject(rollout.Release, name)
	if rolloutFor(s.Rollouts, app).ID.StartedAt > rolloutFor(s.Rollouts, release).ID.StartedAt {
		return app
	}
	return release
}

// awaitFollowable waits until this node knows what the name of a new roll-out stands for, or until ctx ends.
func (d *driver) awaitFollowable(ctx context.Context, subject rollout.Subject) {
	_, _ = d.await(ctx, func(now *snapshot) bool { // The roll-out has begun in any case.
		return subject.Kind() == rollout.Set || now.subjectToFollow(subject.Name()) == subject
	})
}

// Follow implements methods.Rollouts.
func (d *driver) Follow(ctx context.Context, subject rollout.Subject, serial, seen int) (ops.Rollout, error) {
	if subject.Kind() == rollout.Release {
		subject = d.snapshot().subjectToFollow(subject.Name())
	}
	timeout, cancel := context.WithTimeout(ctx, followTimeout)
	defer cancel()
	now, err := d.await(timeout, func(now *snapshot) bool {
		r := rolloutFor(now.Rollouts, subject)
		return now.wasOvertaken(subject, serial) || r.ID.Serial > serial || r.ID.Serial == serial &&
			(serial == 0 || r.Phase.Ended() || len(r.ProgressLines()) > seen)
	})
	r := rolloutFor(now.Rollouts, subject)
	if r.Phase.Ended() {
		d.deps.AwaitResult(ctx)
	}
	switch {
	case err != nil && (ctx.Err() != nil || timeout.Err() == nil):
		return ops.Rollout{}, err
	case now.wasOvertaken(subject, serial):
		const text = "a roll-out from the other side of a network split has taken its place: try again"
		return describeReplaced(serial, text), nil
	case r.ID.Serial == serial || serial == 0:
		return d.describeForFollower(ctx, r), nil
	case r.ID.Serial < serial: // This node has not learned of the roll-out yet.
		return ops.Rollout{Serial: serial, State: rollout.Preparing.State()}, nil
	case now.replaced[subject].ID.Serial == serial && now.replaced[subject].Phase.Ended():
		return methods.RolloutOf(now.replaced[subject]), nil
	case r.FromID.Serial == serial:
		result := ops.Rollout{Serial: serial, State: rollout.Done.State()}
		result.SetNotes(progress.Messages(subject.Title(r.From) + " is in use"))
		return result, nil
	default:
		const text = "a later roll-out has taken its place"
		return describeReplaced(serial, text), nil
	}
}

// describeReplaced returns the final state of a roll-out whose place another one has taken.
func describeReplaced(serial int, text string) ops.Rollout {
	result := ops.Rollout{Serial: serial, State: rollout.RolledBack.State(), Text: text}
	result.SetNotes(progress.Messages(text))
	return result
}

// wasOvertaken reports whether the roll-out with a serial was running when one from the other side of a partition
// replaced it. That side has assigned the same serials to other roll-outs.
func (s *snapshot) wasOvertaken(subject rollout.Subject, serial int) bool {
	old, r := s.replaced[subject], rolloutFor(s.Rollouts, subject)
	isOfOtherSide := r.ID.Serial <= serial || r.FromID.Serial == serial && r.FromID != old.ID
	return serial > 0 && old.ID.Serial == serial && !old.Phase.Ended() && isOfOtherSide
}

// replacedBy computes the replaced field for the next snapshot, whose roll-outs are next.
func (s *snapshot) replacedBy(next []rollout.Rollout) map[rollout.Subject]rollout.Rollout {
	replaced := map[rollout.Subject]rollout.Rollout{}
	maps.Copy(replaced, s.replaced)
	ids := make(map[rollout.Subject]rollout.ID, len(next))
	for i := range next {
		ids[next[i].Subject] = next[i].ID
	}
	for i := range s.Rollouts {
		if r := &s.Rollouts[i]; ids[r.Subject] != r.ID {
			replaced[r.Subject] = *r
		}
	}
	return replaced
}

// Watch implements dashboard.Rollouts.
func (d *driver) Watch(ctx context.Context, changed func(ops.Rollout)) {
	var known map[rollout.Subject]*rollout.Rollout
	_, _ = d.await(ctx, func(now *snapshot) bool { // The wait ends only when ctx or the daemon ends.
		for i := range now.Rollouts {
			subject := now.Rollouts[i].Subject
			if !reflect.DeepEqual(now.revisions[subject], known[subject]) { // Equal pointers end the comparison at once.
				changed(methods.RolloutOf(now.Rollouts[i]))
			}
		}
		known = now.revisions
		return false
	})
}
