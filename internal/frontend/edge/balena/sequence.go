package balena

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// sequence describes the application of a request as it was before the request stopped anything. It is the zero value
// unless the client has selected a whole application that has a start sequence.
type sequence struct {
	view *cluster.View
	app  *cluster.ApplicationView
}

func (d *Device) findSequence(name string, wanted selection) sequence {
	if wanted != wholeApp || d.cluster == nil {
		return sequence{}
	}
	view := d.cluster.View()
	app := view.Application(name)
	if app == nil || !app.HasStartSequence() {
		return sequence{}
	}
	return sequence{view: view, app: app}
}

// find returns the cluster's view of a local process, or nil if the process does not follow the sequence.
func (s sequence) find(local supervisor.Process) *cluster.ProcessView {
	if s.app == nil {
		return nil
	}
	if p := s.app.Process(local.Spec.Name); p.FollowsSequence() {
		return p
	}
	return nil
}

// keepsForUsers reports whether a start of the whole application leaves a local process alone.
func (s sequence) keepsForUsers(local supervisor.Process) bool {
	p := s.find(local)
	return p != nil && s.app.KeepsForUsers(p) && !local.Spec.Autostart
}

// isOrdered reports whether there is a sequence, and a Master that orders it.
func (s sequence) isOrdered() bool { return s.app != nil && s.view.OrdersStartOf(s.app.Name) }

// listMissing returns the members of the sequence that a request to this node starts because they are down.
func (s sequence) listMissing() []cluster.SequenceTarget {
	if !s.isOrdered() {
		return nil
	}
	return s.view.MissingTargets(s.app, s.view.Self)
}

// withoutMembersOfOtherNodes removes the members of the sequence from a list if the application runs on another node.
// In that case, listMissing alone decides which members start, so that a finished migration does not run again.
func (s sequence) withoutMembersOfOtherNodes(list []supervisor.Process) []supervisor.Process {
	if !s.isOrdered() || !s.view.RunsApartFrom(s.app, s.view.Self) {
		return list
	}
	return filterProcesses(list, func(local supervisor.Process) bool {
		p := s.find(local)
		return p == nil || s.app.KeepsForUsers(p)
	})
}

// startSelected starts local processes of one application, and the missing members of its sequence. If there is a
// sequence, the cluster orders the starts, and places the processes that the rules forbid on this node.
func (d *Device) startSelected(
	ctx context.Context, cmd intent.Command, s sequence, mode cluster.SequenceMode, list []supervisor.Process,
	missing []cluster.SequenceTarget,
) error {
	if s.app == nil || len(list)+len(missing) == 0 {
		return d.sup.StartList(ctx, cmd, list)
	}
	if !d.cluster.View().OrdersStartOf(s.app.Name) {
		return d.startWithoutMaster(ctx, cmd, s, list)
	}
	request := cluster.RunSequence{Mode: mode, Application: s.app.Name, Strategy: s.app.Rules.StartingStrategy, Wait: true}
	var others []supervisor.Process
	for _, local := range list {
		if p := s.find(local); p != nil {
			request.Targets = append(request.Targets, s.view.TargetOn(p, s.view.Self))
		} else {
			others = append(others, local)
		}
	}
	for _, target := range missing {
		if !slices.ContainsFunc(list, selection(target.Process).has) {
			request.Targets = append(request.Targets, target)
		}
	}
	// Both kinds of processes start side by side, because either may depend on the other.
	othersErr := make(chan error, 1)
	go func() { othersErr <- d.sup.StartList(ctx, cmd, others) }()
	err := cluster.SequenceError(d.cluster.Ask(ctx, request))
	return errors.Join(err, <-othersErr)
}

// startWithoutMaster starts the processes that the rules allow on this node, and returns an error for each other one. A
// process that the request has stopped starts in any case, because no other node can take it now.
func (d *Device) startWithoutMaster(
	ctx context.Context, cmd intent.Command, s sequence, list []supervisor.Process,
) error {
	var allowed []supervisor.Process
	var failures []error
	for _, local := range list {
		if p := s.find(local); p == nil || len(p.Running) > 0 || s.view.AllowsStartOn(p, s.view.Self) {
			allowed = append(allowed, local)
		} else {
			failures = append(failures, fmt.Errorf("%s: the rules forbid this node, and the cluster has no Master "+
				"that could choose another. Send the request to an allowed node", p.Namespec))
		}
	}
	return errors.Join(append(failures, d.sup.StartList(ctx, cmd, allowed))...)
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
