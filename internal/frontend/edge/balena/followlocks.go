package balena

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// FollowLocks calls report with the applications that hold their own update lock, once at first and again after
// each change, until ctx ends. report must not block. Locks that the daemon holds are left out, because the
// code that takes them knows what happens to the application. With override_lock, no lock counts.
func (d *Device) FollowLocks(ctx context.Context, report func(applications []string)) {
	if d.options.OverrideLock {
		report(nil)
		return
	}
	groups := d.cfg.Bus.Subscribe(1, event.TypeProcessGroup, event.TypeProcessAdded, event.TypeProcessRemoved)
	defer groups.Close()
	for ctx.Err() == nil {
		if !d.followLocks(ctx, groups.C, report) {
			return
		}
	}
}

// followLocks watches the locks of the current groups until a group or a process is added or removed. It returns
// false if the locks cannot be watched or the subscription is closed.
func (d *Device) followLocks(ctx context.Context, others <-chan event.Notice, report func([]string)) bool {
	var apps []lock.App
	for _, g := range d.sup.Groups() {
		apps = append(apps, lockOf(g))
	}
	changes, err := d.locks.Watch(apps...)
	if err != nil {
		d.log.Error("device: cannot report update locks to the cluster", "error", err)
		return false
	}
	defer changes.Close()
	for {
		held := []string{}
		for _, app := range apps {
			if h := d.locks.Held(app); h != nil && !h.Own {
				held = append(held, app.Name)
			}
		}
		slices.Sort(held)
		report(held)
		select {
		case <-changes.C:
		case _, more := <-others:
			return more
		case <-ctx.Done():
			return true
		}
	}
}
