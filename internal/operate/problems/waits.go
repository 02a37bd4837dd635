package problems

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// waitInterval is the shortest pause between two checks of a waitTimer.
const waitInterval = 5 * time.Second

// A waitTimer records when each start began to wait, even if no client reads the list of problems. Even the first
// doctor command can therefore list a long wait. The timer reads only the local view, and sends nothing.
type waitTimer struct{ seen sightings }

// listPending returns the result of [doctor.PendingRepairs], with the time at which each problem was first seen.
func (t *waitTimer) listPending(v *cluster.View, now time.Time) []doctor.Problem {
	found := doctor.PendingRepairs(v, now)
	t.seen.stamp(found)
	return found
}

// follow checks the views in which any node has a ticket, until ctx ends. The channel must hold only the latest view.
func (t *waitTimer) follow(ctx context.Context, views <-chan *cluster.View) {
	hadTickets := false
	for {
		select {
		case v := <-views:
			hasTickets := doctor.HasTickets(v)
			// One more check after the last ticket forgets the waits that have ended.
			if hasTickets || hadTickets {
				t.listPending(v, time.Now())
			}
			hadTickets = hasTickets
			wakeup.Sleep(ctx, waitInterval)
		case <-ctx.Done():
			return
		}
	}
}
