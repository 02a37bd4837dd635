package drain

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// laggingWorld is a scriptedCluster whose next views show the given drains of n2.
type laggingWorld struct {
	*scriptedCluster
	Membership
	views chan *cluster.View
}

func newLaggingWorld(world *scriptedCluster, drains []*cluster.Drain) *laggingWorld {
	w := &laggingWorld{scriptedCluster: world, views: make(chan *cluster.View, len(drains))}
	for _, drain := range drains {
		v := w.View()
		v.Instances[1].Drain = drain
		w.views <- v
	}
	return w
}

func (w *laggingWorld) Watch() (<-chan *cluster.View, func()) { return w.views, func() {} }

func TestDrainSkipsViewsOfEarlierAttempts(t *testing.T) {
	world := &scriptedCluster{}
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
	} {
		world.respond = func() (any, error) {
			return []any{rpc.Map{{Name: "attempt", Value: c.attempt}}}, nil
		}
		synctest.Test(t, func(t *testing.T) {
			w := newLaggingWorld(world, c.drains)
			d := &drainer{deps: Deps{Cluster: w, Membership: w}}
			n2, start := topology.Target{Identifier: "h2:1", Name: "n2"}, time.Now()
			begun, err := d.beginDrain(t.Context(), n2, false)
			if err != nil {
				t.Fatal(err)
			}
			d.awaitAttempt(t.Context(), n2, begun)
			if waited := time.Since(start); len(w.views) > 0 || waited > 0 {
				t.Errorf("%s: waited %v and left %d views unread, want 0s and 0 views", name, waited, len(w.views))
			}
		})
	}
}

// scriptedCluster is the node n1 of a cluster in which the responses of n2 are scripted.
type scriptedCluster struct {
	Cluster
	respond func() (any, error)
}

func (*scriptedCluster) View() *cluster.View {
	self := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "h1:1", Nick: "n1"}, State: cluster.InstanceRunning}
	peer := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "h2:1", Nick: "n2"}, State: cluster.InstanceRunning}
	return &cluster.View{Self: self, Instances: []*cluster.InstanceView{self, peer}}
}

func (c *scriptedCluster) Call(context.Context, string, string, ...any) (any, error) {
	return c.respond()
}
