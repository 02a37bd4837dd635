package balena

import (
	"context"
	"errors"
	"log/slog"

	"github.com/supvisors/supvisors/internal/parts/balena/lock"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// operation has applications for itself: no other operation works on them, and while something is stopped their update locks are taken.
type operation struct {
	locks *lock.Hold
	free  func() // lets other operations work on the applications
	log   *slog.Logger
}

// begin begins an operation on groups when it can have the update locks of all of them.
func (d *Device) begin(ctx context.Context, force bool, groups ...supervisor.Group) (*operation, error) {
	var names []string
	var apps []lock.App
	for _, g := range groups {
		names, apps = append(names, g.Name), append(apps, lockOf(g))
	}
	free, err := d.mutex.lock(ctx, names)
	if err != nil {
		return nil, err
	}
	locks, err := d.locks.Acquire(force || d.options.OverrideLock, apps...)
	if err != nil {
		free()
		return nil, d.locked(err)
	}
	return &operation{locks: locks, free: free, log: d.log}, nil
}

// withLock does something with an application when no other operation works on it and it can have its update lock.
func (d *Device) withLock(
	ctx context.Context, app string, force bool, do func(context.Context, *operation, supervisor.Group) error,
) error {
	g, err := d.group(app)
	if err != nil {
		return err
	}
	return d.operations.Do(ctx, func(ctx context.Context) error {
		op, err := d.begin(ctx, force, g)
		if err != nil {
			return err
		}
		defer op.end()
		return do(ctx, op, g)
	})
}

// unlock gives the update locks back. It is called before anything is started: a program may take its lock as soon as it runs.
func (o *operation) unlock() {
	if err := o.locks.Release(); err != nil {
		o.log.Error("update lock is left behind", "error", err)
	}
}

// end ends the operation.
func (o *operation) end() {
	o.unlock()
	o.free()
}

// locked turns the refusal of a lock into that of the API.
func (d *Device) locked(err error) error {
	var held *lock.Held
	if !errors.As(err, &held) {
		return err
	}
	d.report(Note{Code: UpdateLocked, App: held.App, Text: held.Error()})
	return &device.Locked{Text: held.Error()}
}
