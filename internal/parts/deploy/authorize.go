package deploy

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/rpc"
)

// authorize returns a FORBIDDEN fault unless a caller may change a set or a release on this node. A rollback takes
// the same rights as a new version: it also chooses which code runs, and may run prepare.
func (d *driver) authorize(who caller.Caller, subject rollout.Subject) error {
	ctx, err := d.base.Gate.AdmitContext(caller.With(context.Background(), who))
	if err != nil {
		return err
	}
	need := rpc.Admin
	if subject.Kind() == rollout.Release {
		need = rpc.Act
	}
	if fault := rpc.Permit(ctx, need); fault != nil {
		return fault
	}
	if subject.Kind() != rollout.Release {
		return nil
	}
	var local status
	d.kinds[rollout.Release].describe(caller.From(ctx), &local)
	return local.Releases[subject.Name()].authorize(ctx, subject.Name())
}

// authorize returns a FORBIDDEN fault unless the terms let the caller of ctx deploy the release of that name.
func (t terms) authorize(ctx context.Context, name string) error {
	if err := t.authorizeReading(name); err != nil {
		return err
	}
	if t.AsRoot && rpc.Permit(ctx, rpc.Admin) != nil {
		return rpc.NewFault(rpc.Forbidden,
			"the release would run commands as root, which takes the role admin: set user in [release:"+name+"]")
	}
	return nil
}

// authorizeReading returns a FORBIDDEN fault unless the terms let their caller see the release of that name.
func (t terms) authorizeReading(name string) error {
	if t.Foreign {
		return rpc.NewFault(rpc.Forbidden, "this user does not have all programs of the release "+name)
	}
	return nil
}

// authorizeTask checks the stored author of a version before this node takes that version. The node may have been
// down, or not yet in the cluster, when the other nodes checked the request.
func (d *driver) authorizeTask(t rollout.Task) error {
	takesVersion := t.Action == rollout.Prepare ||
		t.Action == rollout.Adopt && (t.Version.Number > 0 || t.Rollout.Again)
	if !takesVersion {
		return nil
	}
	author := t.Rollout.AuthorOf(t.Version)
	if err := d.authorize(author, t.Rollout.Subject); err != nil {
		return fmt.Errorf("it came from %s: %s; an admin can also roll it out again", author, rpc.AsFault(err).Text)
	}
	return nil
}
