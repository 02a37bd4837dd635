package dashboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// startPlaces first resumes the scheduled jobs of r and then starts the processes. The cluster gets one request for each
// application with a start sequence. All requests run side by side, because their processes may depend on each other.
func (d *Dashboard) startPlaces(ctx context.Context, r task, places []Place) error {
	failed := runConcurrently(r.resumes, func(p Place) error {
		_, err := d.call(ctx, p.Node, "ops.resumeJob", p.Process, p.Node == "")
		return err
	})
	var mu sync.Mutex // mu guards failed and r.messages.
	fail := func(name string, err error) {
		mu.Lock()
		defer mu.Unlock()
		r.messages[name] = faultText(err)
		failed = append(failed, err)
	}
	sequences, others := splitBySequence(d.newest(), places)
	var starting sync.WaitGroup
	for _, sequence := range sequences {
		starting.Go(func() { d.runSequence(ctx, r, ops.Start, sequence, fail) })
	}
	for i, err := range runConcurrently(others, func(p Place) error { return d.startPlace(ctx, r, p) }) {
		if err != nil {
			fail(others[i].Process, err)
		}
	}
	starting.Wait()
	return errors.Join(append(failed, r.halt)...)
}

func (d *Dashboard) startPlace(ctx context.Context, r task, p Place) error {
	if p.Node == "" {
		return d.callChecked(ctx, "", "supvisors.start_process", d.strategy(r.JobRequest), p.Process, "", true)
	}
	return d.startOnNode(ctx, p.Node, p.Process)
}

// runSequence asks the cluster to complete or restart processes of one application, and calls fail for each process
// that has not started.
func (d *Dashboard) runSequence(
	ctx context.Context, r task, verb ops.Verb, places []Place, fail func(name string, err error),
) {
	request := ops.SequenceRequest{Verb: verb, Strategy: r.Strategy, Completes: verb == ops.Start}
	for _, p := range places {
		if caller.From(ctx).MayAccess(p.Process) { // Supervisor's methods for a group skip the others too.
			request.Names = append(request.Names, p.Process)
			request.Nodes = append(request.Nodes, d.nick(p.Node))
		}
	}
	if len(request.Names) == 0 {
		return
	}
	var events []ops.Event
	if err := d.newOperation(r.Target).runner.Call(ctx, "", ops.SequenceMethod, &events, request); err != nil {
		for _, name := range request.Names {
			fail(name, err)
		}
	}
	for _, e := range events {
		if e.IsFailure() {
			_, hint := ops.CutHint(e.Text)
			fail(e.Name, &rpc.Fault{Code: e.Status, Text: cmp.Or(hint, e.Text)})
		}
	}
}

// splitBySequence returns the places whose start the cluster orders, by application, and the other places.
func splitBySequence(v *cluster.View, places []Place) (sequences map[string][]Place, others []Place) {
	sequences = map[string][]Place{}
	for _, p := range places {
		ns := process.ParseNamespec(p.Process)
		if v.OrdersStartOf(ns.Group) && v.Process(ns).FollowsSequence() {
			sequences[ns.Group] = append(sequences[ns.Group], p)
		} else {
			others = append(others, p)
		}
	}
	return sequences, others
}

// completingSequences moves the processes that the cluster leaves out of a start from f.Starts to f.Leaves.
func (s scenario) completingSequences(f Forecast) Forecast {
	sequences, _ := splitBySequence(s.view, f.Starts)
	for _, name := range slices.Sorted(maps.Keys(sequences)) {
		f.completesSequence = true
		var targets []process.Namespec
		for _, place := range sequences[name] {
			targets = append(targets, process.ParseNamespec(place.Process))
		}
		verdicts := s.view.PredictCompletion(s.view.Application(name), targets)
		for i, place := range sequences[name] {
			switch verdict := verdicts[targets[i]]; {
			case verdict.Act != plan.Withdraw:
			case verdict.Reason == plan.Finished:
				f.leave(place, "it is a step that has already finished")
			default:
				f.leave(place, verdict.String())
				f.halt = fmt.Errorf("%s did not start: %s", place.Process, verdict)
			}
		}
	}
	return f
}

// leave moves a place from f.Starts to f.Leaves.
func (f *Forecast) leave(place Place, why string) {
	f.Starts = slices.DeleteFunc(f.Starts, func(p Place) bool { return p == place })
	place.Why = why
	f.Leaves = append(f.Leaves, place)
}
