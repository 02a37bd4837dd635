package drain

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// removalWorld is a scriptedCluster whose next view shows that n2 is down for the given reason.
type removalWorld struct {
	*scriptedCluster
	Membership
	down        cluster.DownKind
	isForgotten bool
}

func (*removalWorld) HandOverAuthority(context.Context, string) error { return nil }
func (*removalWorld) RemovalWarnings(string, bool) []string           { return nil }

func (w *removalWorld) Ask(_ context.Context, r cluster.Request) (any, error) {
	_, w.isForgotten = r.(cluster.ForgetInstance)
	return nil, nil
}

func (w *removalWorld) Watch() (<-chan *cluster.View, func()) {
	next := w.View()
	next.Instances[1].DownReason.Kind = w.down
	views := make(chan *cluster.View, 2)
	views <- w.View()
	views <- next
	return views, func() {}
}

func TestRemovalOfNodeThatHasJustDied(t *testing.T) {
	world := &scriptedCluster{}
	silence := errors.New("it does not respond")
	for name, c := range map[string]struct {
		response  error
		down      cluster.DownKind
		wantError string
	}{
		"lost":       {response: silence, down: cluster.WasLost},
		"slow":       {response: silence, down: cluster.Present, wantError: "repeat the command"},
		"restarting": {response: silence, down: cluster.WasRestarted, wantError: "repeat the command"},
		"refusing":   {response: rpc.NewFault(rpc.Failed, "it has data"), down: cluster.WasLost, wantError: "it has data"},
	} {
		world.respond = func() (any, error) { return nil, c.response }
		w := &removalWorld{scriptedCluster: world, down: c.down}
		d := &drainer{deps: Deps{
			Cluster:          w,
			Options:          &cluster.Config{},
			Membership:       w,
			Voters:           noVoters{},
			AuthorityHolders: func() []string { return nil },
		}}
		synctest.Test(t, func(t *testing.T) {
			got := d.removeNode(t.Context(), topology.Target{Identifier: "h2:1", Name: "n2"})
			wantRemoved := c.wantError == ""
			isRemoved := got.State == nodeRemoved
			if isRemoved != wantRemoved || w.isForgotten != wantRemoved || !strings.Contains(got.Error, c.wantError) {
				t.Errorf("%s: got %+v, and isForgotten is %v", name, got, w.isForgotten)
			}
		})
	}
}

// noVoters stands for a cluster in which no process needs a lease.
type noVoters struct{ Voters }

func (noVoters) RetireVoter(context.Context, string) error { return nil }
