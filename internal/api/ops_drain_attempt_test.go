package api

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// laggingWorld is an opsWorld whose next views show the given drains of n2.
type laggingWorld struct {
	*opsWorld
	Membership
	views chan *cluster.View
}

func newLaggingWorld(world *opsWorld, drains []*cluster.Drain) *laggingWorld {
	w := &laggingWorld{opsWorld: world, views: make(chan *cluster.View, len(drains))}
	for _, drain := range drains {
		v := w.View()
		v.Instances[1].Drain = drain
		w.views <- v
	}
	return w
}

func (w *laggingWorld) Watch() (<-chan *cluster.View, func()) { return w.views, func() {} }

func TestDrainSkipsViewsOfEarlierAttempts(t *testing.T) {
	d, world, _ := newOpsWorld(t)
	failures := []cluster.FailedSpare{{Reason: "the spare cannot start"}}
	for name, c := range map[string]struct {
		attempt int
		drains  []*cluster.Drain // Only the last one includes the attempt.
	}{
		"late failure": {
			attempt: 2,
			drains:  []*cluster.Drain{nil, {Attempt: 1}, {Attempt: 1, FailedSpares: failures}, {Attempt: 2}},
		},
		"own failure":   {attempt: 2, drains: []*cluster.Drain{{Attempt: 1}, {Attempt: 2, FailedSpares: failures}}},
		"later attempt": {attempt: 2, drains: []*cluster.Drain{{Attempt: 1}, {Attempt: 3}}},
		"release 0.4":   {attempt: 0, drains: []*cluster.Drain{nil, {}}},
	} {
		world.calls = func(string, []any) (any, error) {
			return []any{rpc.Map{{Name: "attempt", Value: c.attempt}}}, nil
		}
		synctest.Test(t, func(t *testing.T) {
			w := newLaggingWorld(world, c.drains)
			deps := d.deps
			deps.Cluster, deps.Membership = w, w
			o, n2, start := newOperations(deps), target{identifier: "h2:1", name: "n2"}, time.Now()
			begun, err := o.beginDrain(t.Context(), n2, false)
			if err != nil {
				t.Fatal(err)
			}
			o.awaitAttempt(t.Context(), n2, begun)
			if waited := time.Since(start); len(w.views) > 0 || waited > 0 {
				t.Errorf("%s: waited %v and left %d views unread, want 0s and 0 views", name, waited, len(w.views))
			}
		})
	}
}
