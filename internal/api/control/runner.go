package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/rpc"
)

// CallFunc calls an RPC method on a node, or on the server if node is empty. It stores the result in out, unless that
// is nil. It must be safe for concurrent use.
type CallFunc func(ctx context.Context, node, method string, out any, args ...any) error

// Runner runs operations. Only Call is required.
type Runner struct {
	Call CallFunc
	// BeginRestart returns the context for the stops and starts of one restart, and a function that ends the restart.
	BeginRestart func(context.Context) (_ context.Context, done func())
	// FindWaitingStart is Supervisor.FindWaitingStart of the local node. It may be nil. See blockedstarts.go.
	FindWaitingStart func(process.Namespec) (blockedBy string, wait func(context.Context) error)
	// ListUses returns the dependencies between the runs on all nodes, and the nick of the server. If it is nil, only the
	// server's own methods order the stops. See stoporder.go.
	ListUses func() (uses []dependency.Use, server string)
	// Observe receives the events, one at a time. If it returns an error, the operation skips the remaining names.
	Observe func(ops.Event) error
	// MayStart reports whether the restart of a group on one node starts a process again. It serves a front end whose
	// user has confirmed a list of processes. If it is nil, the whole group starts.
	MayStart func(namespec string) bool
	// KeepsOthers makes the restart of a group on one node stop only the processes for which MayStart returns true.
	KeepsOthers bool
	// ExtraArgs has the extra arguments with which a restart starts a named process. They need a cluster.
	ExtraArgs string
	// NamesApplications says that each name is that of an application with rules, even if a process has the same name.
	NamesApplications bool
	// Strategy is the name of a starting strategy. If it is set, the restart of a start sequence chooses the nodes anew.
	Strategy string
	// HasLocalNames applies [Programs.WithoutLocalNames] to the names of a request.
	HasLocalNames bool
	// FailsIfUnsaved makes an operation fail, after its last step, if no node could write a start or stop to disk.
	FailsIfUnsaved bool
}

// Complete is like Run, but continues if the client disconnects, and collects the events. It returns an error only if
// an upgrade of the daemon interrupts the operation.
func (r Runner) Complete(ctx context.Context, verb ops.Verb, request ops.Request) (ops.Report, error) {
	var report ops.Report
	collector := r
	collector.Observe = func(e ops.Event) error {
		report.Events = append(report.Events, e)
		return r.observe(e)
	}
	var storesSettings atomic.Bool
	collector.Call = func(ctx context.Context, node, method string, out any, args ...any) error {
		if ops.TraitsOf(method).StoresSettings {
			storesSettings.Store(true)
		}
		return r.Call(ctx, node, method, out, args...)
	}
	if rpc.Permit(ctx, rpc.Act) == nil { // Otherwise all steps are refused, and nothing has to be completed.
		ctx = rpc.Whole(ctx)
	}
	err := collector.Run(ctx, verb, request)
	report.StoresSettings = storesSettings.Load()
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		report.Code, report.Error = fault.Code, fault.Text
	} else if err != nil {
		report.Error = err.Error()
	}
	report.OK = err == nil && !slices.ContainsFunc(report.Events, ops.Event.IsFailure)
	if report.OK {
		return report, nil
	}
	return report, context.Cause(ctx)
}

// Run carries out a request. The failure of a process is an event, and not an error. args follow the name of the
// process in each call, as the signal of [ops.Signal] does.
func (r Runner) Run(ctx context.Context, verb ops.Verb, request ops.Request, args ...any) error {
	if !r.FailsIfUnsaved {
		return r.run(ctx, verb, request, args)
	}
	var requests RequestLog
	recorder := r
	recorder.Call = requests.Wrap(r.Call)
	err := recorder.run(ctx, verb, request, args)
	for _, failure := range requests.FindUnsaved(ctx, r.Call) {
		failure.Verb = verb
		err = cmp.Or(err, r.observe(failure))
	}
	return err
}

func (r Runner) run(ctx context.Context, verb ops.Verb, request ops.Request, args []any) error {
	ctx = carrier.With(ctx, carrier.Stamped(carrier.Command(ctx)))
	elections := &ElectionWaiter{}
	r.Call = elections.Wrap(r.Call)
	// The locations are read once for all nodes, before any node stops a process.
	locations, err := Locate(ctx, r.Call)
	if err != nil {
		return err
	}
	if len(request.Typed) == 0 {
		request.Typed = request.Names
	}
	nodes := request.Nodes
	if len(nodes) == 0 {
		nodes = []string{""}
	}
	var operations []*operation
	for _, node := range nodes {
		o := &operation{runner: r, request: request, node: node, locations: locations, isOneOfMany: len(nodes) > 1}
		o.elections = elections
		operations = append(operations, o)
	}
	if len(nodes) > 1 && !request.IsRolling {
		var errs []error
		for _, wave := range r.divideOperations(ctx, verb, operations) {
			errs = append(errs, r.runSideBySide(ctx, verb, wave, args))
		}
		return errors.Join(errs...)
	}
	for _, o := range operations {
		if err := o.run(ctx, verb, args); err != nil || o.hasFailed {
			return err
		}
	}
	return nil
}

// runSideBySide runs the operations of several nodes concurrently, and then passes on their events node by node.
func (r Runner) runSideBySide(ctx context.Context, verb ops.Verb, operations []*operation, args []any) error {
	events := make([][]ops.Event, len(operations))
	errs := make([]error, len(operations))
	merger := &sequenceMerger{call: r.Call, busy: len(operations)}
	InParallel(len(operations), func(i int) {
		if len(operations) <= maxParallelCalls { // Otherwise some operations would wait for others that cannot begin.
			operations[i].merger = merger
			defer merger.pause(ctx)
		}
		operations[i].runner.Observe = func(e ops.Event) error {
			events[i] = append(events[i], e)
			return nil
		}
		errs[i] = operations[i].run(ctx, verb, args)
	})
	for _, e := range slices.Concat(events...) {
		errs = append(errs, r.observe(e))
	}
	return errors.Join(errs...)
}

func (r Runner) observe(e ops.Event) error {
	if r.Observe == nil {
		return nil
	}
	return r.Observe(e)
}

// CheckStart returns the reason why a process must not start on a node, or "". It serves starts that a request cannot
// express, such as one with extra arguments. isOneOfMany says that other nodes get the same start.
func (r Runner) CheckStart(ctx context.Context, locations Locations, name, node string, isOneOfMany bool) string {
	o := &operation{runner: r, node: node, locations: locations, isOneOfMany: isOneOfMany}
	o.elections = &ElectionWaiter{}
	o.awaitLocations(ctx, ops.Start, []string{name})
	o.confirmLocations(ctx, []string{name})
	o.awaitSilentNodes(ctx, []string{name})
	return o.routeOf(startAction, name).rejection
}
