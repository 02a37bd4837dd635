package horizon

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node"
)

// alone stands for the cluster of a plain Supervisor: the node sees itself, is its own Master and has no peers. Nothing is managed.
type alone struct{ view *cluster.View }

func newAlone(identifier string) alone {
	self := &cluster.InstanceView{
		Identity: cluster.Identity{Identifier: identifier, Nick: identifier},
		State:    cluster.InstanceRunning,
		Modes:    cluster.Modes{State: cluster.Operation, Master: identifier},
	}
	return alone{&cluster.View{Self: self, Instances: []*cluster.InstanceView{self}}}
}

func (a *Agent) isAlone() bool {
	_, none := a.cluster.(alone)
	return none
}

func (a alone) View() *cluster.View { return a.view }

func (alone) Ask(context.Context, cluster.Request) (any, error) {
	return nil, &cluster.RequestError{Reason: cluster.BadState, Text: "there is no cluster"}
}

func (a alone) Watch(int) (<-chan *cluster.View, func()) {
	views := make(chan *cluster.View, 1)
	views <- a.view
	return views, func() {}
}

// Join takes the token of the configuration only: no peer could know another one.
func (alone) Join(_ context.Context, j node.Joining) error {
	if !j.Proven {
		return node.ErrUnproven
	}
	return nil
}

func (alone) Withdraw(context.Context, bool) error { return nil }

func (alone) SetStanding(cluster.Standing) {}
