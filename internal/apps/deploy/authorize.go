package deploy

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// authorize returns a FORBIDDEN fault unless the client may change a subject on this node. A rollback
// requires the same rights as a new version, because it also chooses which code runs and may run the prepare
// command.
func (d *driver) authorize(client caller.Caller, subject rollout.Subject) error {
	ctx, err := d.deps.Gate.AdmitContext(caller.With(context.Background(), client))
	if err != nil {
		return err
	}
	k, isKnown := d.kinds[subject.Kind()]
	if !isKnown {
		return requireAdmin(ctx)
	}
	return k.authorize(ctx, subject.Name())
}

func requireAdmin(ctx context.Context) error {
	if fault := rpc.Permit(ctx, rpc.Admin); fault != nil {
		return fault
	}
	return nil
}

func (s *sets) authorize(ctx context.Context, _ string) error { return requireAdmin(ctx) }

func (a *apps) authorize(ctx context.Context, name string) error { return authorizeApp(ctx, name) }

func (r *releases) authorize(ctx context.Context, name string) error {
	if fault := rpc.Permit(ctx, rpc.Act); fault != nil {
		return fault
	}
	var local nodeStatus
	r.addStatus(caller.From(ctx), &local)
	return local.Releases[name].authorize(ctx, name)
}

// authorize returns a FORBIDDEN fault unless the caller in ctx may deploy the named release.
func (t releaseTerms) authorize(ctx context.Context, name string) error {
	if err := t.authorizeReading(name); err != nil {
		return err
	}
	if t.AsRoot && rpc.Permit(ctx, rpc.Admin) != nil {
		return rpc.NewFault(rpc.Forbidden,
			"the release would run commands as root, which requires the admin role: set user in [release:"+name+"]")
	}
	return nil
}

// authorizeReading returns a FORBIDDEN fault if the named release includes programs outside the caller's scope.
func (t releaseTerms) authorizeReading(name string) error {
	if t.IsOutOfScope {
		return rpc.NewFault(rpc.Forbidden, "this user needs access to all programs of the release "+name)
	}
	return nil
}

// authorizeTask checks the permissions of the user who deployed a version before this node installs it. The
// node may have been down, or not yet in the cluster, when the other nodes checked the request.
func (d *driver) authorizeTask(t rollout.Task) error {
	takesVersion := t.Action == rollout.Prepare ||
		t.Action == rollout.Adopt && (t.Version.Number > 0 || t.Rollout.ReusesVersion)
	if !takesVersion {
		return nil
	}
	author := t.Rollout.AuthorOf(t.Version)
	err := d.authorize(author, t.Rollout.Subject)
	if err == nil && t.Version.Number == 0 && t.Rollout.IsRemoval() && !d.isAdminHere(author) {
		err = errUndeployNeedsAdmin
	}
	if err != nil {
		return fmt.Errorf("it was deployed by %s: %s; an admin can also roll it out again",
			author, rpc.AsFault(err).Text)
	}
	return nil
}
