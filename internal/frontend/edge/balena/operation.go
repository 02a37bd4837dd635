package balena

import (
	"context"
	"errors"
	"log/slog"

	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// operation represents exclusive access to some applications. It excludes other operations until it ends, and
// holds the update locks while processes are being stopped.
type operation struct {
	locks *lock.Hold
	// unlockApps lets other operations work on the applications again.
	unlockApps func()
	log        *slog.Logger
	// releaseReplicas lets the replicas start again. Only a reboot or a shutdown of the host sets it.
	releaseReplicas func(context.Context)
}

// beginOperation starts an operation on groups. It fails unless it gets the update locks of all groups.
func (d *Device) beginOperation(ctx context.Context, force bool, groups ...supervisor.Group) (*operation, error) {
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
		return nil, d.reportLockError(err)
	}
	return &operation{locks: locks, unlockApps: free, log: d.log}, nil
}

// withLock calls do with exclusive access to an application and with its update lock held.
func (d *Device) withLock(
	ctx context.Context, app string, force bool, do func(context.Context, *operation, supervisor.Group) error,
) error {
	g, err := d.group(app)
	if err != nil {
		return err
	}
	return d.operations.Do(ctx, func(ctx context.Context) error {
		op, err := d.beginOperation(ctx, force, g)
		if err != nil {
			return err
		}
		defer op.end()
		return do(ctx, op, g)
	})
}

// unlock releases the update locks. Call it before starting processes, because a program may take its lock as
// soon as it runs.
func (o *operation) unlock() {
	if err := o.locks.Release(); err != nil {
		o.log.Error("cannot release an update lock", "error", err)
	}
}

// end releases the update locks and lets other operations proceed.
func (o *operation) end() {
	o.unlock()
	o.unlockApps()
}

// reportLockError logs a *lock.Held error and converts it to the API's error type. It returns other errors
// unchanged.
func (d *Device) reportLockError(err error) error {
	var held *lock.Held
	if !errors.As(err, &held) {
		return err
	}
	d.report(Note{Code: UpdateLocked, App: held.App, Text: held.Error()})
	return &device.Locked{Text: held.Error()}
}
