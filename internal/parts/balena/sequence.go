package balena

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// startSelected starts processes of one application on this node. If the client has selected a whole application that
// has a start sequence, the cluster orders the starts.
func (d *Device) startSelected(
	ctx context.Context, wanted selection, mode cluster.SequenceMode, list []supervisor.Process,
) error {
	if wanted != wholeApp || len(list) == 0 || d.cluster == nil {
		return d.sup.StartList(ctx, list)
	}
	view := d.cluster.View()
	request := cluster.RunSequence{Mode: mode, Application: list[0].Spec.Group, Wait: true}
	if !view.OrdersStartOf(request.Application) {
		return d.sup.StartList(ctx, list)
	}
	var others []supervisor.Process
	for _, p := range list {
		if view.Process(p.Spec.Namespec()).FollowsSequence() {
			request.Targets = append(request.Targets, cluster.SequenceTarget{Process: p.Spec.Name, Node: view.Self.Nick})
		} else {
			others = append(others, p)
		}
	}
	// Both kinds of processes start side by side, because either may depend on the other.
	othersErr := make(chan error, 1)
	go func() { othersErr <- d.sup.StartList(ctx, others) }()
	err := cluster.SequenceError(d.cluster.Ask(ctx, request))
	return errors.Join(err, <-othersErr)
}
