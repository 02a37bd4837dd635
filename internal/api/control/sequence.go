package control

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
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
	if a.startsProcess && !a.followsStop && !o.isOnOneNode() {
		routes = o.joinRunningSteps(routes)
	}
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

// splitSequence returns the names that start in one sequence with the first name, and the other names. The first result
// is nil unless the user has named several processes of that start sequence.
func (o *operation) splitSequence(a action, names []string) (members, others []string) {
	first, _ := o.locations.Find(names[0])
	isMember := func(name string) bool {
		l, _ := o.locations.Find(name)
		isOrdered := l.IsSequenced && l.StartSequence > 0 && !l.IsJob && o.obeysRules(a, l)
		return isOrdered && l.Group == first.Group && !slices.Contains(o.denied, name)
	}
	if !isMember(names[0]) {
		return nil, names
	}
	for _, name := range names {
		switch short := process.ParseNamespec(name).String(); {
		case !isMember(name):
			others = append(others, name)
		case !slices.Contains(members, short):
			members = append(members, short)
		}
	}
	if len(members) < 2 {
		return nil, names
	}
	return members, others
}

// startMembers starts the members that splitSequence has found. Unlike the start of a group, it reports those that are
// running already.
func (o *operation) startMembers(ctx context.Context, a action, members []string) error {
	var routes []route
	for _, name := range members {
		if l := o.locations[name]; a.followsStop || l.IsStep || len(l.Running) == 0 {
			routes = append(routes, o.routeOf(a, name))
		} else if err := o.actOnOne(ctx, a, name); err != nil {
			return err
		}
	}
	slices.SortStableFunc(routes, func(x, y route) int { return cmp.Compare(o.sequenceOf(x), o.sequenceOf(y)) })
	return o.actInSequence(ctx, a, members[0], routes)
}

// joinRunningSteps returns the routes of a start in which the steps that run on another node are not skipped, so that the
// start succeeds or fails with those runs. The rules choose where such a step runs again if its node is lost.
func (o *operation) joinRunningSteps(routes []route) []route {
	routes = slices.Clone(routes)
	for i, r := range routes {
		l, _ := o.locations.Find(r.name)
		runsElsewhere := len(l.Running) == 1 && l.Running[0] != l.Node
		if l.IsStep && l.StepScope != ops.HostScope && runsElsewhere && (r.rejection == "" || r.isOptional) {
			routes[i] = route{name: r.name, viaMaster: true}
		}
	}
	return routes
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
	skipsFinishedSteps := IsSelection(word) && (o.request.UsesMaster || o.isInNamedApplication(word))
	request := ops.SequenceRequest{Verb: a.verb, Completes: a.startsProcess && !a.followsStop && skipsFinishedSteps}
	request.Strategy = o.runner.Strategy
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
		isPlacedAnew := request.Strategy != "" && request.Verb != ops.Stop
		if r.viaMaster || isPlacedAnew || a.verb == ops.Stop && !a.precedesStart {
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
