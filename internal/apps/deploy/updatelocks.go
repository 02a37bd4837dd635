package deploy

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// lockWaiter waits for the update locks on this node on behalf of one trial.
type lockWaiter struct {
	driver  *driver
	subject rollout.Subject
	// overdue has the applications for which a wait has timed out, so that a stale lock delays the trial only once.
	overdue sync.Map
}

// awaitUnlocked waits until an application has released its update lock, and tells users about the wait. It gives up
// after the timeout that also applies to stops by the cluster.
func (w *lockWaiter) awaitUnlocked(ctx context.Context, application string) {
	deps := w.driver.deps
	isLocked := func() bool { return slices.Contains(deps.Scheduler.View().Self.Locks, application) }
	if _, isOverdue := w.overdue.Load(application); isOverdue || !isLocked() {
		return
	}
	const limit = configfiles.UpdateLockTimeout
	deps.Log.Info("the roll-out waits for the update lock of " + application)
	w.driver.noteWait(w.subject, newWait(application+" to release its update lock, for at most "+limit.String()))
	views := deps.Scheduler.Watch(clusternode.ViewQueue)
	defer views.Close()
	for timeout := time.After(limit); isLocked(); {
		select {
		case <-views.C:
		case <-timeout:
			w.overdue.Store(application, true)
			return
		case <-ctx.Done():
			return
		}
	}
}
