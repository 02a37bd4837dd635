package balena

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/api/doctor"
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

// withdrawStarts sends a stop to the cluster for those processes of one application that are down and have a pending
// start. It must precede the local stops, because the end of a step lets the next process start.
func (d *Device) withdrawStarts(ctx context.Context, list []supervisor.Process) error {
	if len(list) == 0 || d.cluster == nil {
		return nil
	}
	verdicts := doctor.ListVerdicts(d.cluster.View())
	// The request does not wait, because the cluster's stops may be waiting for the update lock that the caller holds.
	request := cluster.RunSequence{Mode: cluster.SequenceStop, Application: list[0].Spec.Group}
	for _, p := range list {
		if doctor.IsStartPending(verdicts[p.Spec.Namespec()]) {
			request.Targets = append(request.Targets, cluster.SequenceTarget{Process: p.Spec.Name})
		}
	}
	if len(request.Targets) == 0 {
		return nil
	}
	_, err := d.cluster.Ask(ctx, request)
	return err
}
