package dashboard

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/rpc"
)

// Rollouts reports the progress of roll-outs. Its errors are RPC faults.
type Rollouts interface {
	// Watch calls changed with the latest roll-out of each configuration set and release, and again after each
	// step, until ctx is canceled. It sends no requests to other nodes.
	Watch(ctx context.Context, changed func(ops.Rollout))
	// FollowOutput waits until a roll-out has more than seen progress lines, or output beyond the cursor.
	FollowOutput(ctx context.Context, subject rollout.Subject, serial, seen int, cursor string) (ops.RolloutOutput, error)
	// Releases returns the status of the named releases, or a fault if the caller may not access them.
	Releases(ctx context.Context, names []string) (ops.ReleaseStatus, error)
}

// followRollouts sends a client the latest roll-out of each set, app and release that its user may see, and then
// every update, until ctx is done.
func (d *Dashboard) followRollouts(ctx context.Context, user accessFilter, to chan<- message) {
	announced := map[rollout.Subject]int{} // the serial of the last roll-out for which announceOutput ran
	d.cfg.Rollouts.Watch(ctx, func(r ops.Rollout) {
		if !user.isUnrestricted() && (r.Set != 0 || !d.hasRelease(ctx, r.Name)) {
			return
		}
		event := "rollout"
		if r.Set != 0 {
			event = "set"
		}
		subject, mayHaveOutput := methods.SubjectOf(r), r.Set == 0 || r.Migrator != ""
		if mayHaveOutput && isRunning(r) && announced[subject] != r.Serial {
			announced[subject] = r.Serial
			go d.announceOutput(ctx, r, to)
		}
		data, _ := rpc.AppendJSON(nil, r) // cannot fail, since r holds only strings and numbers
		select {
		case to <- message{event: event, data: data}:
		case <-ctx.Done():
		}
	})
}

func isRunning(r ops.Rollout) bool { return r.State == rollout.Changing.State() }

// announceOutput notifies a client whenever the commands of a roll-out have written output that its user may read,
// until the roll-out ends. A page that shows the output then fetches it.
func (d *Dashboard) announceOutput(ctx context.Context, r ops.Rollout, to chan<- message) {
	last := ops.RolloutOutput{Rollout: r}
	for isRunning(last.Rollout) {
		var err error
		last, err = d.cfg.Rollouts.FollowOutput(ctx, methods.SubjectOf(r), r.Serial, len(last.Rollout.Lines), last.Cursor)
		if err != nil { // The client has disconnected, or the daemon is stopping.
			return
		}
		if len(last.Output) > 0 {
			select {
			case to <- message{event: "output", data: []byte("{}")}:
			case <-ctx.Done():
			}
		}
	}
}

// hasRelease reports whether an app or a release of this name exists, and the caller may see it.
func (d *Dashboard) hasRelease(ctx context.Context, name string) bool {
	if d.cfg.Rollouts == nil {
		return false
	}
	_, err := d.cfg.Rollouts.Releases(ctx, []string{name})
	return err == nil
}
