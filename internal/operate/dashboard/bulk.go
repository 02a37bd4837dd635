package dashboard

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// maxCalls is the maximum number of concurrent RPC calls of one job.
const maxCalls = 32

// startApplication starts the processes that the Forecast lists.
func (d *Dashboard) startApplication(ctx context.Context, r task) error {
	switch {
	case !d.fixed.Clustered:
		return d.startGroup(ctx, r)
	case r.usesSequence || d.current().Application(r.Target) == nil: // the call rejects an unknown name
		return d.callChecked(ctx, "", "supvisors.start_application", d.strategy(r.JobRequest), r.Target, true)
	case len(r.Starts) == 0 && len(r.resumes) == 0 && len(d.current().ProgramsOf(r.Target)) == 0:
		r.messages[""] = "all processes that start with the application are already running"
		return r.halt
	}
	return d.startWithReplicas(ctx, r)
}

func (d *Dashboard) stopApplication(ctx context.Context, r task) error {
	app := d.current().Application(r.Target)
	switch {
	case !d.fixed.Clustered:
		return d.stopGroup(ctx, r)
	case app != nil && !app.Rules.Managed:
		return d.callChecked(ctx, "", "supvisors.stop_process", r.Target+":*", true)
	}
	return d.callChecked(ctx, "", "supvisors.stop_application", r.Target, true)
}

// startGroup starts a group in the supervisor's priority order. If some processes must stay stopped, or if the
// group has a start sequence, it starts the processes that the Forecast lists.
func (d *Dashboard) startGroup(ctx context.Context, r task) error {
	if r.completesSequence || len(r.Leaves) > len(r.resumes) {
		return d.startPlaces(ctx, r, r.Starts)
	}
	return d.operate(ctx, ops.Start, r.Target+":*", r.Node)
}

func (d *Dashboard) stopGroup(ctx context.Context, r task) error {
	return d.operate(ctx, ops.Stop, r.Target+":*", r.Node)
}

// restartGroup restarts a group on one node, and its replicas last. Processes that the Forecast does not list stay
// stopped.
func (d *Dashboard) restartGroup(ctx context.Context, r task) error {
	if r.turns.names == nil || len(r.Stops)+len(r.Starts)+len(r.resumes) > 0 {
		if err := d.restartPlainMembers(ctx, r); err != nil {
			return err
		}
	}
	return d.restartInTurn(ctx, r, r.Node)
}

// restartPlainMembers is the part of restartGroup for the processes that are no replicas.
func (d *Dashboard) restartPlainMembers(ctx context.Context, r task) error {
	if !r.restartsSequence {
		return d.restartOnNode(ctx, r, slices.Concat(r.Starts, r.resumes), r.keepsTasks)
	}
	// Both kinds of processes restart side by side, because either may depend on the other.
	sequences, others := splitBySequence(d.newest(), r.Starts)
	others = append(others, r.resumes...)
	var restarting sync.WaitGroup
	var othersErr error
	if len(others) > 0 {
		restarting.Go(func() { othersErr = d.restartOnNode(ctx, r, others, true) })
	}
	var failures []error
	d.runSequence(ctx, r, ops.Restart, sequences[r.Target], func(name string, err error) {
		r.messages[name] = faultText(err)
		failures = append(failures, err)
	})
	restarting.Wait()
	return errors.Join(append(failures, othersErr)...)
}

// restartOnNode restarts the listed processes of a group on one node. It stops the others, unless keepsOthers is set.
func (d *Dashboard) restartOnNode(ctx context.Context, r task, places []Place, keepsOthers bool) error {
	listed := map[string]bool{}
	for _, p := range places {
		listed[p.Process] = true
	}
	o := d.newOperation(r.Target+":*", r.Node)
	o.runner.MayStart = func(namespec string) bool { return listed[namespec] }
	o.runner.KeepsOthers = keepsOthers
	return o.run(ctx, ops.Restart)
}

func (d *Dashboard) startNode(ctx context.Context, r task) error {
	if r.completesSequence || len(r.Leaves) > len(r.resumes) {
		return d.startPlaces(ctx, r, r.Starts)
	}
	return d.operate(ctx, ops.Start, "all", r.Node)
}

func (d *Dashboard) stopNode(ctx context.Context, r task) error {
	return d.operate(ctx, ops.Stop, "all", r.Node)
}

// callForMany calls an RPC method that returns one result per process, and combines the failures.
func (d *Dashboard) callForMany(ctx context.Context, node, method string, args ...any) error {
	value, err := d.call(ctx, node, method, args...)
	if err != nil {
		return err
	}
	return resultsError(value)
}

// stopPlaces stops each process on its node, concurrently.
func (d *Dashboard) stopPlaces(ctx context.Context, places []Place) error {
	return errors.Join(runConcurrently(places, func(p Place) error {
		var fault *rpc.Fault
		err := d.stopOnNode(ctx, p.Node, p.Process)
		if errors.As(err, &fault) && fault.Code == rpc.NotRunning {
			return nil // the process has already exited
		}
		return err
	})...)
}

// runConcurrently calls do for each placement, at most maxCalls at a time, and returns the errors in the same
// order.
func runConcurrently(places []Place, do func(Place) error) []error {
	failed := make([]error, len(places))
	free := make(chan struct{}, maxCalls)
	var working sync.WaitGroup
	for i, p := range places {
		free <- struct{}{}
		working.Go(func() {
			failed[i] = do(p)
			<-free
		})
	}
	working.Wait()
	return failed
}
