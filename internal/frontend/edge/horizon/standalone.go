package horizon

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
)

// standalone implements Cluster and Membership for a daemon without a cluster. The node is its own Master, and
// has no peers and no managed applications.
type standalone struct{ view *cluster.View }

func newStandalone(identifier string) standalone {
	self := &cluster.InstanceView{
		Identity: cluster.Identity{Identifier: identifier, Nick: identifier},
		State:    cluster.InstanceRunning,
		Modes:    cluster.Modes{State: cluster.Operation, Master: identifier},
	}
	return standalone{view: &cluster.View{Self: self, Instances: []*cluster.InstanceView{self}}}
}

func (a *Agent) isStandalone() bool {
	_, none := a.cluster.(standalone)
	return none
}

func (a standalone) View() *cluster.View { return a.view }

func (standalone) Ask(context.Context, cluster.Request) (any, error) {
	return nil, &cluster.RequestError{Reason: cluster.BadState, Text: "there is no cluster"}
}

func (a standalone) Watch(int) (<-chan *cluster.View, func()) {
	views := make(chan *cluster.View, 1)
	views <- a.view
	return views, func() {}
}

// Join accepts only the configured token, because there is no peer that could verify another token.
func (standalone) Join(_ context.Context, j node.JoinOptions) error {
	if !j.IsSecretVerified {
		return node.ErrSecretUnverified
	}
	return nil
}

func (standalone) Withdraw(context.Context, bool) error { return nil }

func (standalone) SetAvailability(cluster.Availability) {}
