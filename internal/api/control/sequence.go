package control

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// If a group has a start sequence, an operation only chooses the processes and their nodes. The cluster decides the
// order, and whether a failure halts the later starts.

// followsSequence reports whether the cluster decides in which order an action handles the selected processes. The
// cluster does so for both halves of a restart, for a start that obeys the rules, and for the start and the stop of an
// application that the user has named.
func (o *operation) followsSequence(a action, word string) bool {
	isWhole := o.isInNamedApplication(word) && (a.startsProcess || a.verb == ops.Stop && !o.isOnOneNode())
	isPlacedStart := a.startsProcess && o.leavesNodeToRules(word)
	isAlwaysOrdered := a.precedesStart || a.followsStop || isPlacedStart || isWhole
	isUnordered := func(name string) bool {
		l := o.locations[name]
		// In a conflict, a command acts on one copy, whereas the cluster would act on all of them.
		actsOnOneCopy := len(l.Running) > 1 && (!o.isInNamedApplication(word) || o.isOnOneNode())
		return !l.IsSequenced || actsOnOneCopy || !isAlwaysOrdered && !o.obeysRules(a, l)
	}
	names := o.locations.Names(func(l Location) bool { return Selects(word, shortName(l.Group, l.Name)) })
	return word != "all" && len(names) > 0 && !slices.ContainsFunc(names, isUnordered)
}

// actInSequence is like actOnRoutes for a group that satisfies followsSequence.
func (o *operation) actInSequence(ctx context.Context, a action, word string, routes []route) error {
	others := slices.DeleteFunc(slices.Clone(routes), o.isOrderedByCluster)
	if a.followsStop && o.restarted != nil {
		o.reportSequence(a, routes, o.restarted)
		return o.actOnRoutes(ctx, a, others)
	}
	// Schedules end before the other processes stop, and resume after those have started.
	if a.precedesStart {
		if err := o.actOnRoutes(ctx, a, others); err != nil {
			return err
		}
		others = nil
	}
	ordered := slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return !o.isOrderedByCluster(r) })
	events, err := o.requestSequence(ctx, a, word, ordered)
	switch faultCode(err) {
	case rpc.BadSupvisorsState, rpc.BadName, rpc.UnknownMethod, rpc.Forbidden:
		// The cluster has done nothing. It has just lost its Master or one of the processes, or the user may only
		// read. Separate calls give each process its own result.
		return o.actOnRoutes(ctx, a, append(ordered, others...))
	}
	o.reportSequence(a, ordered, events)
	return cmp.Or(err, o.actOnRoutes(ctx, a, others))
}

func (o *operation) isOrderedByCluster(r route) bool {
	_, isManaged := o.locations.Find(r.name)
	return isManaged && r.rejection == "" && !o.isUnnamedJob(r.name)
}

// requestSequence asks the cluster to perform an action on the routes. If a restart concerns nothing but this group,
// its first half sends one request for both halves. The cluster then completes the restart even if the server is
// upgraded or lost.
func (o *operation) requestSequence(ctx context.Context, a action, word string, routes []route) ([]ops.Event, error) {
	// As in Supervisor, "group:*" on a node selects its finished steps too.
	skipsFinishedSteps := o.request.UsesMaster || o.isInNamedApplication(word)
	request := ops.SequenceRequest{Verb: a.verb, Completes: a.startsProcess && !a.followsStop && skipsFinishedSteps}
	if a.precedesStart && len(o.request.Names) == 1 && !o.replicas.Has(word) {
		_, starting := restartActions()
		starts, err := o.planRoutes(ctx, starting, word)
		if err != nil {
			return nil, err
		}
		request.Verb = ops.Restart
		routes = starts
	}
	for _, r := range routes {
		l, _ := o.locations.Find(r.name)
		node := cmp.Or(r.node, l.Node)
		if r.viaMaster || a.verb == ops.Stop && !a.precedesStart {
			node = ""
		}
		isNeedlessStop := request.Verb == ops.Stop && a.precedesStart && !slices.Contains(l.Running, node)
		if o.isOrderedByCluster(r) && !isNeedlessStop {
			request.Names = append(request.Names, r.name)
			request.Nodes = append(request.Nodes, node)
		}
	}
	if len(request.Names) == 0 {
		return nil, nil
	}
	events, err := o.sendSequence(ctx, request)
	if request.Verb == ops.Restart {
		o.restarted = events
	}
	return events, err
}

func (o *operation) sendSequence(ctx context.Context, request ops.SequenceRequest) (events []ops.Event, err error) {
	if o.merger != nil {
		return o.merger.run(ctx, request)
	}
	err = o.runner.Call(ctx, "", ops.SequenceMethod, &events, request)
	return events, err
}

// reportSequence reports those results of a sequence that belong to an action.
func (o *operation) reportSequence(a action, routes []route, events []ops.Event) {
	byName := map[string]route{}
	for _, r := range routes {
		byName[r.name] = r
	}
	for _, e := range events {
		switch {
		case e.Verb != a.verb:
		case e.Kind == ops.EventNote:
			o.emit(e)
		default:
			r := byName[e.Name]
			r.name = e.Name
			o.reportMember(a, r, newRouteResult(r, e))
		}
	}
}

// newRouteResult converts the result of a stop or a start in a sequence.
func newRouteResult(r route, e ops.Event) routeResult {
	result := routeResult{Fault: *e.Fault()}
	if r.viaMaster && e.Node != "" {
		result.note = "the rules have placed it on " + e.Node
	}
	return result
}

// startByRules asks the cluster to start one process after the steps that are tied to its host.
func (o *operation) startByRules(ctx context.Context, r route) (routeResult, error) {
	l, _ := o.locations.Find(r.name)
	request := ops.SequenceRequest{Verb: ops.Start, Names: []string{r.name}, IsSingle: true}
	if !r.viaMaster {
		request.Nodes = []string{cmp.Or(r.node, l.Node)}
	}
	var events []ops.Event
	switch err := o.runner.Call(ctx, "", ops.SequenceMethod, &events, request); faultCode(err) {
	case 0:
		if err != nil {
			return routeResult{}, err
		}
	case rpc.BadName, rpc.Forbidden:
		return routeResult{Fault: *rpc.AsFault(err)}, nil
	default: // The result of a start has only Supervisor's codes.
		return routeResult{Fault: *rpc.NewFault(rpc.Failed, faultReason(err))}, nil
	}
	if len(events) == 0 {
		return routeResult{}, errors.New(ops.SequenceMethod + " has returned no result for " + r.name)
	}
	result := newRouteResult(r, events[0])
	// Outside a terminal, the client omits the hint of a result, but a refusal by the rules must name its reason.
	if _, hint := ops.CutHint(result.Text); result.Code == rpc.AbnormalTermination && hint != "" {
		result.Text, result.note = "", hint
	}
	return result, nil
}
