package control

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// route says on which node an action on one process runs, or why the action is rejected.
type route struct {
	name      string
	node      string // An empty node means the server.
	rejection string // rejection is empty if the action may run.
	// isOptional marks a rejection that does not count as a failure if the user has selected a whole group or
	// "all".
	isOptional bool
	// viaMaster is set if the rules choose the node for a start.
	viaMaster bool
	// needsSteps is set if the cluster has to carry out a start on node, because of a step that is tied to that host.
	needsSteps bool
}

// isPlain reports whether Supervisor's method on the given node does all that the route asks for.
func (r route) isPlain(node string) bool {
	return r.node == node && r.rejection == "" && !r.viaMaster && !r.needsSteps
}

// routeOf decides where an action on a process is carried out. An action on a managed process goes to the node that
// runs it, unless the user has chosen nodes. No action starts a second copy.
func (o *operation) routeOf(a action, name string) route {
	r := route{name: name, node: o.node}
	l, isManaged := o.locations.Find(name)
	here := cmp.Or(o.node, l.Node)
	nodes := strings.Join(l.Running, ", ")
	movedTo := o.movedTo[process.ParseNamespec(name).String()]
	isClusterWide := o.leavesNodeToRules(name)
	// A local restart does not stop a process that it is not allowed to start again.
	isPlainStop := !a.startsProcess && !(a.precedesStart && o.request.IsLocal)
	mayFollow := a.followsProcess && !a.isConfined && !o.isOnOneNode()
	switch {
	case !isManaged, o.isOnOneNode() && isPlainStop:
	case a.startsProcess && len(movedTo) > 0:
		r.rejection = "meanwhile started on " + strings.Join(movedTo, ", ")
	case a.startsProcess && !a.followsStop && !a.isConfined && o.isUnconfirmed(l):
		r.rejection = describeUnconfirmed(l)
	case isClusterWide && len(l.Running) == 1 && (o.request.IsServerArbitrary || o.isInNamedApplication(name)):
		r.node = l.Running[0]
	case isClusterWide && len(l.Running) > 1 && l.IsSequenced && o.isInNamedApplication(name):
		// The cluster stops all copies, and the rules choose the node for the one copy that starts.
		r.node, r.viaMaster = l.Running[0], a.startsProcess
	case isClusterWide && len(l.Running) == 0 && a.startsProcess && l.Doubt == "":
		r.viaMaster = true
	case slices.Contains(l.Running, here):
	case len(l.Running) > 0 && !mayFollow:
		r.rejection = "already running on " + nodes
		r.isOptional = true
	case len(l.Running) == 1:
		r.node = l.Running[0]
	case len(l.Running) > 1:
		r.rejection = "it runs on " + nodes + "; choose with --nodes"
	case a.isConfined && a.followsLastNode && l.Last != here:
		r.rejection = "the cluster manages it, and it is not running on this node"
		r.isOptional = true
	case o.isOneOfMany && !(a.followsLastNode && l.Last == here):
		r.rejection = "it must run only once; name one node with --nodes"
		r.isOptional = a.followsProcess
	case l.Doubt != "" && o.node == "":
		r.rejection = "cannot determine where it runs: " + l.Doubt
		if !o.request.IsLocal {
			r.rejection += "; try again later, or choose a node with --nodes"
		}
	case a.followsLastNode && !o.isOnOneNode() && l.Last != here:
		r.node = l.Last
	}
	if a.startsProcess && o.isUnnamedJob(name) { // The start only resumes a schedule, so it makes no second copy.
		return route{name: name, node: r.node}
	}
	if o.obeysRules(a, l) && r.rejection == "" && !r.viaMaster {
		return r.applyRules(l, a.followsStop)
	}
	return r
}

// leavesNodeToRules reports whether the rules choose the node for a process or a group, even if the process may run on
// the server. The rules choose if the server is an arbitrary node (the request has UsesMaster), or if the user has
// named the whole application.
func (o *operation) leavesNodeToRules(name string) bool {
	return (o.request.UsesMaster || o.isInNamedApplication(name)) && !o.isOnOneNode()
}

// obeysRules reports whether the rules apply to an action on a process. A start behaves as in Supervisor, and ignores
// the rules, if the user has chosen the nodes, has named "all", or passes extra arguments.
func (o *operation) obeysRules(a action, l Location) bool {
	return a.startsProcess && l.IsRuled && !o.isOnOneNode() && !a.isConfined && len(a.args) == 0
}

// applyRules returns the route of a start that obeys the rules. A restart keeps a running process on its node.
func (r route) applyRules(l Location, isRestart bool) route {
	node := cmp.Or(r.node, l.Node)
	switch {
	case len(l.Running) > 0 && !isRestart:
	case len(l.Running) == 0 && slices.Contains(l.Forbidden, node):
		return route{name: r.name, viaMaster: true}
	default:
		r.needsSteps = slices.Contains(l.Unprepared, node)
	}
	return r
}

// announceRoute adds a note if an action goes to another node, or if it skips further copies of the process.
func (o *operation) announceRoute(a action, r route) {
	l, _ := o.locations.Find(r.name)
	switch {
	case o.node != "", r.viaMaster:
	case r.node != "" && len(l.Running) == 0:
		o.advisef("%s ran last on %s", r.name, r.node)
	case a.followsStop: // The stop half of the restart has already named the node.
	case r.node != "":
		o.advisef("%s runs on %s", r.name, r.node)
	case a.startsProcess && !l.IsRuled && len(l.Running) == 0 && slices.Contains(l.Forbidden, l.Node):
		o.notef("warning: the rules do not allow %s on %s, but they do not apply during a conflict", r.name, l.Node)
	case len(l.Running) > 1:
		o.advisef("%s runs on %s; this command acts only on %s", r.name, strings.Join(l.Running, ", "), l.Node)
	}
}

// routeResult is the result of an action on one process.
type routeResult struct {
	rpc.Fault
	// note holds information that the status cannot express, such as the node that the rules have chosen. It may be "".
	note string
}

// callRoute performs an action on one process. An unreachable node counts as a failure of only this process, so that a
// restart still starts the other processes again.
func (o *operation) callRoute(ctx context.Context, a action, r route) (routeResult, error) {
	if l, _ := o.locations.Find(r.name); l.IsRuled && !l.IsJob && (r.viaMaster || r.needsSteps) {
		return o.startByRules(ctx, r)
	}
	fault, err := o.callMethod(ctx, a, r)
	return routeResult{Fault: fault}, err
}

// callMethod is like callRoute for the methods of Supervisor and Supvisors.
func (o *operation) callMethod(ctx context.Context, a action, r route) (rpc.Fault, error) {
	var err error
	success := rpc.Fault{Code: rpc.Success}
	if a.startsProcess && o.isUnnamedJob(r.name) {
		success.Text, err = o.resumeJob(ctx, r)
		success.Text = "OK; " + success.Text // The results of startAllProcesses have the same format.
	} else if r.viaMaster {
		err = o.startThroughMaster(ctx, r.name)
	} else {
		err = o.runner.Call(ctx, r.node, a.processMethod, nil, append([]any{r.name}, a.args...)...)
	}
	fault, isFault := errors.AsType[*rpc.Fault](err)
	_, isManaged := o.locations.Find(r.name)
	switch {
	case err == nil:
		return success, nil
	case isFault && fault.Code == rpc.BadName && isManaged && o.request.UsesMaster && r.node == "" && !a.startsProcess:
		return rpc.Fault{Code: rpc.NotRunning}, nil // The process runs nowhere, and only other nodes have it.
	case isFault && fault.Code != rpc.UnknownMethod, isFault && r.node == o.node:
		return *fault, nil
	case isFault: // The original Supvisors lacks ops.on, so it cannot forward the call.
		return rpc.Fault{Code: ops.StatusIncomplete, Text: "it runs on " + r.node + "; run the command there"}, nil
	case r.node != o.node && ctx.Err() == nil:
		return rpc.Fault{Code: ops.StatusIncomplete, Text: err.Error()}, nil
	}
	return rpc.Fault{}, err
}

// resumeJob resumes the schedule of a job on the node of its route, and returns that node's description of the
// result. It also resumes the schedule on the node of the operation, where the stop of a restart may have ended it.
func (o *operation) resumeJob(ctx context.Context, r route) (description string, err error) {
	if r.node != o.node && !o.isRestartedWithApplication(r.name) {
		err = o.call(ctx, "ops.resumeJob", nil, r.name)
		if err != nil && faultCode(err) != rpc.BadName && faultCode(err) != rpc.Disabled {
			return "", err
		}
	}
	err = o.runner.Call(ctx, r.node, "ops.resumeJob", &description, r.name)
	return description, err
}

// startThroughMaster starts a process with supvisors.start_process. It replaces startByRules for a job, and if the
// server has not set Location.IsRuled.
func (o *operation) startThroughMaster(ctx context.Context, name string) error {
	var rules struct {
		Strategy string `xmlrpc:"starting_strategy"`
	}
	err := o.call(ctx, "supvisors.get_application_rules", &rules, process.ParseNamespec(name).Group)
	// The rules are hidden from a user who has only some programs of the application. The first strategy applies then.
	if err != nil && faultCode(err) == 0 {
		return err
	}
	err = o.call(ctx, "supvisors.start_process", nil, cmp.Or(rules.Strategy, "CONFIG"), name)
	switch faultCode(err) {
	case 0, rpc.BadName, rpc.NoFile, rpc.NotExecutable, rpc.AlreadyStarted, rpc.SpawnError, rpc.AbnormalTermination:
		return err
	}
	return rpc.NewFault(rpc.Failed, faultReason(err)) // The result of a start has only Supervisor's codes.
}

// planRoutes returns a route for each process that "all" or "group:*" selects. It returns nil if a single call
// of Supervisor's method for a group or for all processes suffices. "all" selects only the processes of one
// node. The routes omit the replicas in o.replicas.
func (o *operation) planRoutes(ctx context.Context, a action, word string) ([]route, error) {
	isAll := word == "all"
	a.isConfined = isAll
	managed := map[string]route{}
	hasSpecialRoute := false
	for _, name := range o.locations.Names(func(l Location) bool { return Selects(word, shortName(l.Group, l.Name)) }) {
		r := o.routeOf(a, name)
		managed[name] = r
		if r.isPlain(o.node) {
			o.announceRoute(a, r)
		} else {
			hasSpecialRoute = true
		}
	}
	var steps []string
	if isAll && a.startsProcess {
		steps = o.locations.Names(o.isStepOfRemoteApplication)
		hasSpecialRoute = hasSpecialRoute || len(steps) > 0
	}
	hasReplicas := o.replicas.Has(word)
	hasMethod := isAll || a.groupMethod != ""
	isPlain := hasMethod && !hasSpecialRoute && !hasReplicas && !o.isLimited(a) && !o.isInNamedApplication(word)
	followsSequence := o.followsSequence(a, word)
	if isPlain && !followsSequence {
		return nil, nil
	}
	if isAll && !a.startsProcess && !hasReplicas {
		if !a.precedesStart {
			o.advisef("the name 'all' means the processes of this node; managed processes on other " +
				"nodes are left alone")
		}
		return nil, nil
	}
	local, err := LocalMembers(ctx, o.runner.Call, o.node, word, o.replicas)
	if err != nil {
		return nil, err
	}
	if isPlain && len(local) == 0 { // Supervisor's method reports that the node lacks the group.
		return nil, nil
	}
	// The replicas have stopped already, and the method for the group keeps the stop order of the other processes.
	isPlainStop := a.groupMethod == stopAction.groupMethod && !a.precedesStart && !followsSequence
	if !hasSpecialRoute && len(local) > 0 && isPlainStop {
		return nil, nil
	}
	o.skipNeedlessSteps(a, steps, local, managed)
	return o.selectMembers(a, local, managed), nil
}

// selectMembers returns the routes of the processes that "all" or "group:*" selects, in start order. The result is
// never nil. local names the candidates on the node of the operation, and managed has the routes of the managed
// candidates on all nodes.
func (o *operation) selectMembers(a action, local []string, managed map[string]route) []route {
	managedNames := slices.Sorted(maps.Keys(managed))
	isPartlyUp := slices.ContainsFunc(managedNames, func(name string) bool { return len(o.locations[name].Running) > 0 })
	remote := slices.DeleteFunc(managedNames, func(name string) bool { return slices.Contains(local, name) })
	members := []route{}
	for i, name := range slices.Concat(local, remote) {
		r, isManaged := managed[name]
		if !isManaged {
			r = o.routeOf(a, name)
		}
		l, isLocal := o.locations[name], i < len(local)
		isFinishedStep := l.IsAtRest && l.StartSequence > 0
		isMember := isLocal
		switch {
		case o.isLeftOut(a, name), !isLocal && a.isConfined:
			isMember = false
		case a.verb == ops.Clear && !isLocal && r.isPlain(o.node): // The process has no logs on any node.
			isMember = false
		case r.viaMaster && isFinishedStep && isPartlyUp && !a.followsStop && !o.leavesNodeToRules(name):
			// Supervisor repeats only the steps of the connected node, and the step may restore the data of another.
			r = route{name: name, rejection: "it has finished, and may not run on this node", isOptional: true}
		case isLocal, o.isInNamedApplication(name) && !o.isOnOneNode():
			isMember = true
		case r.viaMaster:
			// If the node has the group, a start skips the stopped processes of other nodes, as in Supervisor. A
			// restart includes such a process if it has a start_sequence.
			isMember = len(local) == 0 || o.request.UsesMaster || a.followsStop && l.StartSequence > 0
		default:
			isMember = !r.isPlain(o.node)
		}
		if isMember {
			members = append(members, r)
		}
	}
	slices.SortStableFunc(members, func(x, y route) int { return cmp.Compare(o.sequenceOf(x), o.sequenceOf(y)) })
	return members
}

func (o *operation) sequenceOf(r route) int { return o.locations[r.name].StartSequence }

// actOnRoutes performs an action on many processes in the order of their start sequence, or in reverse order
// for a stop. Processes with the same sequence number are handled in parallel. It starts a sequence only where
// followsSequence does not apply, as on a server without a Master, or on the original Supvisors.
func (o *operation) actOnRoutes(ctx context.Context, a action, routes []route) error {
	waves := o.divideBySequence(routes)
	if a.processMethod == stopAction.processMethod {
		slices.Reverse(routes)
		waves = o.divideRoutes(ctx, routes)
	}
	for _, wave := range waves {
		var batch []route
		for _, r := range wave {
			switch {
			case r.rejection == "":
				batch = append(batch, r)
			case r.isOptional && !a.precedesStart:
				o.notef("%s: skipped (%s)", r.name, r.rejection)
			default:
				o.reject(a, r)
			}
		}
		if err := o.actInParallel(ctx, a, batch); err != nil {
			return err
		}
	}
	return nil
}

// divideBySequence divides sorted routes into levels of equal sequence numbers.
func (o *operation) divideBySequence(routes []route) (levels [][]route) {
	for i, r := range routes {
		if i == 0 || o.sequenceOf(routes[i-1]) != o.sequenceOf(r) {
			levels = append(levels, nil)
		}
		levels[len(levels)-1] = append(levels[len(levels)-1], r)
	}
	return levels
}

// actInParallel performs an action on all routes concurrently, and reports the results in order.
func (o *operation) actInParallel(ctx context.Context, a action, routes []route) error {
	results := make([]routeResult, len(routes))
	errs := make([]error, len(routes))
	InParallel(len(routes), func(i int) { results[i], errs[i] = o.callRoute(ctx, a, routes[i]) })
	for i, r := range routes {
		if errs[i] == nil {
			o.reportMember(a, r, results[i])
		}
	}
	return cmp.Or(errs...)
}

// reportMember reports the result for one of many processes. Like Supervisor's methods for many processes, it omits a
// process that was already started or stopped.
func (o *operation) reportMember(a action, r route, result routeResult) {
	if result.Code == rpc.NotRunning || result.Code == rpc.AlreadyStarted {
		return
	}
	if r.node != o.node {
		o.announceRoute(a, r)
	}
	o.reportWhenUnblocked(a, r.name, result.Code, result.Text, func(status int, text string) {
		o.report(a, r.name, status, text)
		o.reportNote(r.name, result)
	})
}

func (o *operation) reportNote(name string, result routeResult) {
	if result.note != "" {
		o.notef("%s: %s", name, result.note)
	}
}
