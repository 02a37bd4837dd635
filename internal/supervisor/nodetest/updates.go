package nodetest

import (
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// This file has the expectations for processes whose group is being updated.

// beginGroupUpdate records that an update has reached a group. It overrides the stops that were requested earlier.
func (u *users) beginGroupUpdate(group string) (end func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.updating = append(u.updating, group)
	for ns, w := range u.expectations {
		if ns.Group == group {
			w.lastingStop = nil
		}
	}
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		i := slices.Index(u.updating, group)
		u.updating = slices.Delete(u.updating, i, i+1)
	}
}

// beginOperation records that the daemon has received a start, a stop or a restart. A stop during an update must
// outlast the update, unless another operation overlaps the stop.
func (u *users) beginOperation(r *request, concerned []process.Namespec) (end func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, ns := range concerned {
		w := u.expectationFor(ns)
		w.operations++
		w.lastingStop = nil
		if r.verb == "stop" && w.operations == 1 && slices.Contains(u.updating, ns.Group) {
			w.lastingStop = r
		}
	}
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		for _, ns := range concerned {
			u.expectationFor(ns).operations--
		}
	}
}

// isCutOff reports whether an update has failed because the daemon has ended.
func isCutOff(err error) bool {
	return errors.Is(err, errNoAnswer) || errors.Is(err, supervisor.ErrShuttingDown)
}
