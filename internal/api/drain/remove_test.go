package drain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/rpc"
)

// removalWorld is a scriptedCluster whose next view shows that n2 is down for the given reason.
type removalWorld struct {
	*scriptedCluster
	Membership
	down        cluster.DownKind
	isForgotten bool
	// listed is the result of FindRemoved, and revoked has the arguments of Revoke.
	listed  certs.Member
	revoked []RemovedNode
}

func (*removalWorld) HandOverAuthority(context.Context, string) error { return nil }
func (*removalWorld) CheckLeave() error                               { return errors.New("it reaches no member") }
func (w *removalWorld) FindRemoved(string) (certs.Member, bool)       { return w.listed, false }

func (w *removalWorld) Revoke(_ context.Context, n RemovedNode) ([]string, error) {
	w.revoked = append(w.revoked, n)
	return nil, nil
}

func (w *removalWorld) drainer() *drainer {
	return &drainer{deps: Deps{
		Cluster:    w,
		Options:    &cluster.Config{},
		Nodes:      &topology.Router{Topology: topology.Clustered(viewOnly{view: w.View()})},
		Membership: w,
		Voters:     noVoters{},
	}}
}

// viewOnly is a cluster that only selects nodes.
type viewOnly struct {
	topology.Cluster
	view *cluster.View
}

func (c viewOnly) View() *cluster.View { return c.view }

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
		d := w.drainer()
		synctest.Test(t, func(t *testing.T) {
			got := d.removeNode(t.Context(), topology.Target{Identifier: "h2:1", Name: "n2"})
			wantRemoved := c.wantError == ""
			isRemoved := got.State == nodeRemoved
			if len(w.revoked) == 1 != wantRemoved {
				t.Errorf("%s: the revoked nodes are %+v", name, w.revoked)
			}
			if isRemoved != wantRemoved || w.isForgotten != wantRemoved || !strings.Contains(got.Error, c.wantError) {
				t.Errorf("%s: got %+v, and isForgotten is %v", name, got, w.isForgotten)
			}
		})
	}
}

func TestNodeIsRevokedIfItHasAnnouncedItsRemoval(t *testing.T) {
	silence := errors.New("it does not respond")
	for name, c := range map[string]struct {
		response    error
		isAnnounced bool
		want        []RemovedNode
	}{
		"it has left":    {isAnnounced: true, want: []RemovedNode{{Nick: "n2", HasLeft: true}}},
		"it dies later":  {response: silence, isAnnounced: true, want: []RemovedNode{{Nick: "n2"}}},
		"it dies before": {response: silence},
		"it refuses":     {response: rpc.NewFault(rpc.Failed, "it is needed"), isAnnounced: true},
	} {
		respond := func() (any, error) { return []any{rpc.Map{{Name: "node", Value: "n2"}}}, c.response }
		w := &removalWorld{scriptedCluster: &scriptedCluster{respond: respond}, listed: certs.Member{Removed: c.isAnnounced}}
		_, err := w.drainer().askToLeave(t.Context(), topology.Target{Identifier: "h2:1"}, w.View().Instances[1])
		if !slices.Equal(w.revoked, c.want) || (err == nil) != (c.want != nil) {
			t.Errorf("%s: got %v, and the revoked nodes are %+v", name, err, w.revoked)
		}
	}
}

func TestCommandsForForgottenNode(t *testing.T) {
	w := &removalWorld{scriptedCluster: &scriptedCluster{}}
	_, removeErr := w.drainer().removeNodes(t.Context(), "n3", true)
	if _, err := w.drainer().undrainNodes(t.Context(), "n3"); err == nil || removeErr == nil {
		t.Errorf("for an unknown node: got %v and %v", removeErr, err)
	}
	w.listed = certs.Member{Nick: "n3", Removed: true, IsFinal: true}
	if _, err := w.drainer().removeNodes(t.Context(), "n3", true); err != nil || len(w.revoked) != 1 {
		t.Errorf("a repeated removal: got %v, and the revoked nodes are %+v", err, w.revoked)
	}
	got, _ := w.drainer().undrainNodes(t.Context(), "n3")
	if changes, _ := got.([]ops.NodeChange); len(changes) != 1 || !strings.Contains(changes[0].Error, "supvisors join") {
		t.Errorf("undrain: got %+v", got)
	}
}

func TestNodeRemovesItselfLast(t *testing.T) {
	respond := func() (any, error) { return nil, rpc.NewFault(rpc.Failed, "it has data") }
	w := &removalWorld{scriptedCluster: &scriptedCluster{respond: respond}}
	got, _ := w.drainer().removeNodes(t.Context(), "n1,n2", true)
	changes, _ := got.([]ops.NodeChange)
	if len(changes) != 2 || changes[0].Node != "n2" || !strings.Contains(changes[1].Error, "it reaches no member") {
		t.Errorf("got %+v", got)
	}
}

func TestWarningsOfRelease07AreReplaced(t *testing.T) {
	for protocol, want := range map[int]int{cluster.PreviousProtocol: 0, cluster.CurrentProtocol: 1} {
		n := &cluster.InstanceView{}
		n.Modes.Protocol = protocol
		if got := warningsOfRemoval(n, ops.NodeChange{Warnings: []string{"a warning"}}); len(got) != want {
			t.Errorf("protocol %d: got %q", protocol, got)
		}
	}
}

// noVoters stands for a cluster in which no process needs a lease.
type noVoters struct{ Voters }

func (noVoters) RetireVoter(context.Context, string) error { return nil }
